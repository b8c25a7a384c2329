import { expect, it } from 'vitest'
import { NO_TLS } from './connect.ts'
import { explainError } from './explain-error.ts'
import { parsePostgresUrl } from './parse-url.ts'

const SELF_SIGNED = Object.assign(new Error('self-signed certificate'), {
  code: 'DEPTH_ZERO_SELF_SIGNED_CERT',
})

it.each([
  ['', new Error(NO_TLS), 'add ?sslmode=disable to the end of the database URL'],
  ['?port=5433', new Error(NO_TLS), 'add &sslmode=disable to the end of the database URL'],
  ['?sslmode=require', new Error(NO_TLS), "change the database URL's sslmode to disable"],
  ['', SELF_SIGNED, 'to the end of the database URL: ?sslrootcert=/PATH/ca.crt'],
  ['', SELF_SIGNED, 'add ?sslmode=require'],
])('with the parameters %j, the remedy for %s is to %s', (query, error, remedy) => {
  expect(explainError(parsePostgresUrl(`postgres://me:x@db/fleet${query}`), error).message).toContain(remedy)
})
