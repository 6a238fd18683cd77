# Loads the test files in the variable FILES, and makes Minitest write a JUnit report to the path in REPORT.
require "minitest"

module Minitest
  class JUnitReporter < AbstractReporter
    def start
      @cases = []
    end

    def record(result)
      puts "#{result.result_code} #{result.klass}##{result.name} #{result.time.round(2)} s"
      problems = result.failures.map { |f| "<failure>#{f.message.dump.encode(xml: :text)}</failure>" }
      names = "classname=#{result.klass.to_s.encode(xml: :attr)} name=#{result.name.encode(xml: :attr)}"
      @cases << "<testcase #{names}>#{problems.join}</testcase>"
    end

    def report
      File.write(ENV.fetch("REPORT"), "<testsuite>#{@cases.join("\n")}</testsuite>")
    end
  end

  def self.plugin_junit_init(_options)
    reporter.reporters.replace([JUnitReporter.new])
  end
  extensions << "junit"
end

ENV.fetch("FILES").split("\n").each { |file| require file }
