import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { freePort } from '@drover/test/kit/free-port.ts'
import { expect, it, onTestFinished } from 'vitest'
import { createTlsCertificate } from '../../system/data-dir.ts'
import { listenAsStandby, type StandbyStatus } from './listener.ts'

it("a step's download waits at a coordinator that is taking over, and passes a standby", async () => {
  const { keyPem, certificatePem } = await createTlsCertificate({ advertise: [] })
  const listen = { host: '127.0.0.1', port: await freePort() }
  const status: StandbyStatus = { version: '0.8.0', phase: 'standby', coordinators: [] }
  const listener = await listenAsStandby(listen, { tlsKey: keyPem, tlsCertificate: certificatePem }, status)
  onTestFinished(listener.close)
  const ask = async (path: string): Promise<unknown> => {
    const options = { ...listen, path, rejectUnauthorized: false, headers: { 'user-agent': 'drover-agent' } }
    const response = await new Promise<IncomingMessage>((resolve, reject) =>
      get(options, resolve).on('error', reject),
    )
    return [response.resume().statusCode, response.headers['retry-after']]
  }
  expect(await ask('/artifacts/sha256/0')).toEqual([421, undefined])
  status.phase = 'taking-over'
  expect(await ask('/artifacts/sha256/0')).toEqual([503, '1'])
  expect(await ask('/snapshots/copies/home/a')).toEqual([421, undefined])
})
