import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { dataDirAt } from '../../system/data-dir.ts'
import { makeCertificate } from '../../system/tls-certificate.ts'
import { runHealthCommand } from './health.ts'

it('`health` succeeds only while the coordinator answers that it is healthy', async () => {
  const dataDir = dataDirAt(mkdtempSync(join(tmpdir(), 'drover-health-')))
  const healthy = { status: 'ok', version: '1.2.3', epoch: 1, hosts: 0, online: 0, database: 'ok' }
  const answers = [healthy, { ...healthy, status: 'degraded', database: 'failed' }, {}]
  const { keyPem: key, certificatePem: cert } = await makeCertificate({ names: ['localhost'] })
  const server = createServer({ key, cert }, (_, response) => response.end(JSON.stringify(answers.shift())))
  onTestFinished(() => {
    server.close()
    rmSync(dataDir.root, { recursive: true })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const listen = { host: '0.0.0.0', port: (server.address() as AddressInfo).port }
  writeFileSync(dataDir.settings, JSON.stringify({ version: 1, listen, advertise: ['https://a.example'] }))
  expect(await runHealthCommand(dataDir)).toBe('coordinator 1.2.3 is healthy')
  await expect(runHealthCommand(dataDir)).rejects.toThrow("can't use its database")
  await expect(runHealthCommand(dataDir)).rejects.toThrow("isn't a coordinator's health report")
  await once(server.close(), 'close')
  await expect(runHealthCommand(dataDir)).rejects.toThrow("doesn't answer")
})
