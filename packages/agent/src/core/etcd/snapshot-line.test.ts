import { expect, it } from 'vitest'
import { parseSnapshotLine } from './responses.ts'

it('parses a snapshot chunk and ignores extra fields', () => {
  expect(parseSnapshotLine('{"result":{"blob":"AAEC"}}')).toEqual({ is: 'piece', base64: 'AAEC' })
  expect(parseSnapshotLine('{"result":{"remaining_bytes":"0","blob":"AAEC","version":"3.6.12"}}')).toEqual({
    is: 'piece',
    base64: 'AAEC',
  })
  expect(parseSnapshotLine('{"result":{}}')).toEqual({ is: 'piece', base64: '' })
})

it('returns an error for an etcd error line or an unrecognized line', () => {
  const message = 'etcdserver: request is not allowed'
  expect(
    parseSnapshotLine(
      `{"error":{"grpc_code":14,"http_code":503,"message":"${message}","http_status":"Service Unavailable"}}`,
    ),
  ).toEqual({ is: 'refused', message })
  expect(parseSnapshotLine('Bad Gateway')).toEqual({ is: 'refused', message: 'Bad Gateway' })
  expect(parseSnapshotLine('{"result":{"blob":7}}')).toEqual({
    is: 'refused',
    message: '{"result":{"blob":7}}',
  })
})
