// Answers statements, each a line of JSON, with how long DuckDB took for them.
import { createInterface } from 'node:readline'
import { DuckDBInstance } from '@duckdb/node-api'

const connection = await (await DuckDBInstance.create(':memory:')).connect()
for await (const line of createInterface({ input: process.stdin })) {
  const began = process.hrtime.bigint()
  let error = ''
  try {
    await connection.runAndReadAll(JSON.parse(line))
  } catch (e) {
    error = String(e.message)
  }
  console.log(JSON.stringify({ nanoseconds: Number(process.hrtime.bigint() - began), error }))
}
