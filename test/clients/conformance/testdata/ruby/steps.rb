# The programs' side of the conversation that the package comment of test/clients/conformance describes.
$stdout.sync = true

def ok(step) = puts("ok #{step}")

def equal(got, want)
  raise "got #{got.inspect}, want #{want.inspect}" unless got == want
end

def raises(error)
  yield
rescue error
  nil
else
  raise "#{error} was not raised"
end

# Has the node killed, repeats a read until the client has reconnected, and returns its result.
def survive(*errors)
  puts "kill"
  $stdin.gets
  deadline = Time.now + 60
  begin
    yield
  rescue *errors => e
    raise if Time.now > deadline

    warn e.message
    sleep 0.1
    retry
  end
end
