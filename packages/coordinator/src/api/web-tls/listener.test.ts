import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import type { TLSSocket } from 'node:tls'
import { formatMessage, remedyFor, SPEC_SCHEMA_FILE } from '@drover/protocol'
import { specJsonSchema } from '@drover/protocol/spec'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { createTestClock } from '@drover/test/kit/coordinator/clock.ts'
import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { freePort } from '@drover/test/kit/free-port.ts'
import { createTestCa, type IssuedCertificate } from '@drover/test/kit/tls/test-ca.ts'
import { afterAll, beforeEach, describe, expect, it } from 'vitest'
import { runWebTlsCommand } from '../../app/commands/web-tls.ts'
import { findCoordinatorFindings } from '../../health/findings/coordinator-findings.ts'
import { createWebListener } from './listener.ts'

const NAME = 'drover.example.org'
const ca = await createTestCa()
const coordinator = await startTestCoordinator({ clock: createTestClock(Date.now()) })
const { context, app, root } = coordinator
await app.listen({ host: '127.0.0.1', port: 0 })
const listener = createWebListener(context, { api: app.server, limit: () => undefined })
const port = await freePort()
const token = await coordinator.token('admin')
const certFile = join(root, 'fullchain.pem')
const keyFile = join(root, 'privkey.pem')
const FILES = ['--cert', certFile, '--key', keyFile]
const good = await ca.issue(NAME)

const command = (...args: readonly string[]): Promise<string> =>
  runWebTlsCommand(args, { dataDir: context.dataDir, now: Date.now() })

const install = ({ cert, key }: IssuedCertificate): Promise<void> => {
  rmSync(keyFile, { force: true, recursive: true })
  writeFileSync(certFile, cert)
  writeFileSync(keyFile, key)
  return listener.reload()
}

/** Sends a request as a browser does: by name, with ALPN, and trusting only the test CA. */
const browse = async (path = '/api/v1/health', to = port) => {
  const options = { host: '127.0.0.1', port: to, path, servername: NAME, ca: ca.pem, agent: false }
  const request = get({ ...options, headers: { host: `${NAME}:${String(to)}` } })
  const [response] = (await once(request, 'response')) as [IncomingMessage]
  const { serialNumber: serial } = (response.socket as TLSSocket).getPeerCertificate()
  return { status: response.statusCode, serial, body: (await response.toArray()).join('') }
}

const serialOf = ({ cert }: IssuedCertificate): string => new X509Certificate(cert).serialNumber

const findings = async (): Promise<readonly string[]> =>
  (await findCoordinatorFindings(context))
    .filter(({ said }) => said.code.startsWith('finding.web-certificate'))
    .map(({ said }) => `${formatMessage(said)}; ${remedyFor(said) ?? ''}`)

const trustedSignInLink = async () =>
  (await callApi(coordinator, 'POST /api/v1/session-links', { token, body: {} })).json['trustedUrl']

beforeEach(async () => {
  await install(good)
  await command('--url', `${NAME}:${String(port)}`, ...FILES)
  await listener.reload()
})
afterAll(async () => {
  listener.close()
  await coordinator.remove()
})

describe("the operator's certificate for browsers", () => {
  it('is served on its own port and named in sign-in links, while the main port keeps the pinned key', async () => {
    expect(await browse()).toMatchObject({ status: 200, serial: serialOf(good) })
    expect(JSON.parse((await browse(`/${SPEC_SCHEMA_FILE}`)).body)).toEqual(specJsonSchema())
    await expect(browse('/', (app.server.address() as AddressInfo).port)).rejects.toThrow(/self.signed/)
    expect(await trustedSignInLink()).toMatch(`https://${NAME}:${String(port)}/sign-in#drvs1_`)
    expect(await findings()).toEqual([])
  })

  it('is replaced without a restart when its files are renewed', async () => {
    const renewed = await ca.issue(NAME)
    await install(renewed)
    expect((await browse()).serial).toBe(serialOf(renewed))
  })

  it.each<[string, () => Promise<IssuedCertificate>, RegExp]>([
    [
      'a mismatched key',
      async () => ({ ...(await ca.issue(NAME)), key: good.key }),
      /doesn't belong to the cert/,
    ],
    ['an expired certificate', () => ca.issue(NAME, [-90, -1]), /expired on \d{4}-/],
    ['a certificate from the future', () => ca.issue(NAME, [1, 90]), /isn't valid before/],
    ['another name', () => ca.issue('other.example.org'), /isn't for drover.example.org.*other.example.org/],
    ['half a file', async () => ({ ...good, cert: good.cert.slice(0, -99) }), /or a damaged one/],
    ['a reversed chain', async () => ({ ...good, cert: ca.pem + good.cert }), /wrong order/],
    ['swapped files', async () => ({ cert: good.key, key: good.cert }), /has no certificate in PEM/],
    ['an empty key', async () => ({ ...good, key: '' }), /has no private key/],
  ])(
    'stays in use after a renewal with %s, which status and the command report',
    async (_what, make, reason) => {
      await install(await make())
      expect((await browse()).serial).toBe(serialOf(good))
      expect(await findings()).toEqual([expect.stringMatching(reason)])
      await expect(command()).rejects.toThrow(reason)
    },
  )

  it('reports a missing file, a folder and damaged settings, and recovers by itself', async () => {
    rmSync(keyFile)
    await listener.reload()
    expect(await findings()).toEqual([
      expect.stringMatching(/privkey.pem: no such file or directory; .*container/),
    ])
    mkdirSync(keyFile)
    await expect(command()).rejects.toThrow("privkey.pem isn't a PEM file")
    await install(good)
    expect(await findings()).toEqual([])
    writeFileSync(join(root, 'web-tls.json'), '{')
    await listener.reload()
    expect([await findings(), (await browse()).status]).toEqual([
      [expect.stringContaining('is damaged')],
      200,
    ])
  })

  it('reports a port that is in use, and takes it once it is free', async () => {
    const other = createServer().listen(0, '127.0.0.1')
    await once(other, 'listening')
    const taken = (other.address() as AddressInfo).port
    await command('--url', `https://${NAME}`, '--listen', `127.0.0.1:${String(taken)}`, ...FILES)
    await listener.reload()
    expect(await findings()).toEqual([expect.stringContaining('another program uses that port')])
    await once(other.close(), 'close')
    await listener.reload()
    expect((await browse('/', taken)).status).toBe(200)
  })

  it.each([
    [[-80, 10], 1],
    [[-60, 30], 0],
    [[-3, 3], 0],
    [[-345, 20], 1],
  ] as const)('valid on days %j, raises %i warnings of its expiry', async (days, count) => {
    await install(await ca.issue(NAME, days))
    expect((await findings()).filter((text) => text.includes('expires on'))).toHaveLength(count)
  })

  it('is no longer served or named after --off', async () => {
    await command('--off')
    await listener.reload()
    await expect(browse()).rejects.toThrow('ECONNREFUSED')
    expect(await trustedSignInLink()).toBeUndefined()
  })

  it.each([
    [`https://${NAME}:8443`, /own key on port 8443/],
    [`https://${NAME}`, /port below 1024/],
    [`http://${NAME}:9443`, /isn't an address/],
    [`https://${NAME}:9443/drover`, /isn't an address/],
  ])('is refused at %s', async (url, reason) => {
    await expect(command('--url', url, ...FILES)).rejects.toThrow(reason)
  })
})
