import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { K3S_LAYOUT, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import {
  fakeHostAt,
  orderForCase,
  STEP_TEST_PARAMS,
  STEP_TEST_SECRETS,
} from '@drover/test/contracts/step/step-case.ts'
import { readK3sEventLog, setK3sStartFailure } from '@drover/test/kit/fake-host/fake-host.ts'
import { simSystemctl } from '@drover/test/kit/fake-host/sim-systemd.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { newAuthority } from '@drover/test/kit/k3s-double/src/pki/certificates.ts'
import { describe, expect, it } from 'vitest'
import type { K3sSupervisorCall } from '../../host/kube.ts'
import type { HostWriter } from '../../host/host.ts'
import { interceptMutations } from '../../host/intercept-mutations.ts'

const fresh = createPreparedHostFactory()
const order = orderForCase('k3s.rotate')
const secrets = { 'server-token': 'the-new-one' }
const OLD = STEP_TEST_SECRETS['server-token']
const textOf = (root: string, path: string): string => readFileSync(`${root}${path}`, 'utf8')
const fatal = (text: string): string => `time="t" level=fatal msg="${text}"`

/** Writes k3s's token list as its last start would have left it. */
const writeTokenList = (root: string, server: string): void => {
  mkdirSync(`${root}${K3S_LAYOUT.data}/server/cred`, { recursive: true })
  writeFileSync(`${root}${K3S_LAYOUT.data}/server/cred/passwd`, `${server},server,server,k3s:server\n`)
}

/**
 * A host whose k3s responds with these statuses in order, and records each request with the token list at
 * that time.
 */
const hostResponding = (
  root: string,
  statuses: number[],
  requests: (K3sSupervisorCall & { list: string })[],
): HostWriter =>
  withHostOverrides(fakeHostAt(root), {
    kube: {
      changeShared: async (change) => {
        requests.push({
          ...change,
          list: textOf(root, `${K3S_LAYOUT.data}/server/cred/passwd`).split(',')[0] ?? '',
        })
        writeTokenList(root, 'the-new-one')
        return { status: statuses.shift() ?? 200, body: '' }
      },
    },
  })

/** Writes k3s's five CAs in its own layout. */
const writeCas = async (root: string): Promise<void> => {
  const tls = `${root}${K3S_LAYOUT.data}/server/tls`
  mkdirSync(`${tls}/etcd`, { recursive: true })
  for (const name of ['client', 'server', 'request-header', 'etcd/peer', 'etcd/server']) {
    const { certificate, key } = await newAuthority(name)
    writeFileSync(`${tls}/${name}-ca.crt`, certificate)
    writeFileSync(`${tls}/${name}-ca.key`, key.pem)
  }
  writeFileSync(`${tls}/service.key`, 'the old key\n')
}

describe('k3s.rotate for CAs', () => {
  const ca = { ...order, params: { ...order.params, what: 'ca' } } as typeof order
  const next = `${K3S_LAYOUT.data}/server/drover-next-ca`

  it('a CA rotation submits the same new CAs again after a crash, then deletes the staged keys', async () => {
    const root = await fresh('k3s.rotate')
    await writeCas(root)
    const submitted: string[] = []
    const dying = interceptMutations(fakeHostAt(root), async (name, _what, go) => {
      if (name !== 'units.run') return go()
      submitted.push(textOf(root, `${next}/1/tls/server-ca.crt`), textOf(root, `${next}/1/tls/service.key`))
      if (submitted.length === 2) throw new Error('killed')
      return go()
    })
    await executeStepOnFakeHost({ root, order: ca, host: dying })
    expect(await executeStepOnFakeHost({ root, order: { ...ca, attempt: 2 }, host: dying })).toMatchObject({
      type: 'DONE',
    })
    expect(submitted.slice(2)).toEqual(submitted.slice(0, 2))
    expect(submitted[0]?.match(/BEGIN CERTIFICATE/g)).toHaveLength(4)
    expect(submitted[1]).toMatch(
      /^-----BEGIN RSA PRIVATE KEY-----[^-]+-----END RSA PRIVATE KEY-----\nthe old key\n$/,
    )
    expect(existsSync(`${root}${next}`)).toBe(false)
    expect(textOf(root, '/var/lib/drover/k3s-held.json')).toBe('{"held":{"ca":1},"earlier":[]}\n')
  })
})

describe('k3s.rotate', () => {
  it("a token rotation updates the datastore and the host, and records the old token's fingerprint", async () => {
    const root = await fresh('k3s.rotate')
    writeTokenList(root, OLD)
    const requests: (K3sSupervisorCall & { list: string })[] = []
    const host = hostResponding(root, [500, 200], requests)
    expect(await executeStepOnFakeHost({ root, order, host, secrets })).toMatchObject({ type: 'DONE' })
    const request = { path: '/v1-k3s/token', body: { newToken: 'the-new-one' }, token: OLD, list: OLD }
    expect(requests).toEqual([request, request])
    expect(textOf(root, K3S_LAYOUT.serverToken)).toBe('the-new-one\n')
    const mark: unknown = JSON.parse(textOf(root, '/var/lib/drover/k3s-held.json'))
    expect(mark).toEqual({ held: { 'server-token': 1 }, earlier: [expect.stringMatching(/^[0-9a-f]{12}$/)] })
  })

  it("a key rotation re-encrypts secrets once all servers have the new key, and waits until it's done", async () => {
    const root = await fresh('k3s.rotate')
    const states = [
      { stage: 'rotate' },
      { stage: 'rotate', hashmatch: true },
      { stage: 'reencrypt_active', hashmatch: true },
      { stage: 'reencrypt_finished' },
    ]
    const requests: unknown[] = []
    const host = withHostOverrides(fakeHostAt(root), {
      kube: {
        changeShared: async ({ path, body }) => {
          if (path === '/v1-k3s/encrypt/status')
            return { status: 200, body: JSON.stringify(states.shift() ?? {}) }
          requests.push(body)
          return { status: 200, body: '' }
        },
      },
    })
    const keys = { ...order, params: { ...STEP_TEST_PARAMS['k3s.rotate'], what: 'encryption-keys', to: 6 } }
    expect(await executeStepOnFakeHost({ root, order: keys as TypedOrder, host })).toMatchObject({
      type: 'DONE',
    })
    expect(requests).toEqual([{ stage: 'reencrypt_active' }])
    expect(states).toEqual([])
    expect(textOf(root, '/var/lib/drover/k3s-held.json')).toContain('"encryption-keys":6')
  })

  it('a token rotation recovers when the datastore has the new token but k3s still has the old one', async () => {
    const root = await fresh('k3s.rotate')
    writeTokenList(root, 'the-new-one')
    const newer = `${K3S_LAYOUT.data}/server/cred/passwd newer than datastore and could cause a cluster outage.`
    const faults = [fatal(newer), fatal('bootstrap data already found and encrypted with different token')]
    await fakeHostAt(root).units.stop('k3s')
    setK3sStartFailure(root, faults[0] ?? null)
    simSystemctl(root, 'start', 'k3s')
    const host = interceptMutations(fakeHostAt(root), async (name, _what, go) => {
      if (name === 'units.stop') {
        faults.shift()
        setK3sStartFailure(root, faults[0] ?? null)
      }
      return go()
    })
    expect(await executeStepOnFakeHost({ root, order, host, secrets })).toMatchObject({ type: 'DONE' })
    expect(readK3sEventLog(root).slice(-4)).toEqual(['stop', 'start server', 'stop', 'start server'])
    expect(textOf(root, K3S_LAYOUT.serverToken)).toBe('the-new-one\n')
  })
})
