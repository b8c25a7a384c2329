import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const SPEC = `cluster: alone
k3s: { version: VERSION }
servers: { names: [one] }
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
serverOptions: { secrets-encryption: true }
`
const LONG_TIMEOUT = { timeoutMs: 600_000 }
const isReal = process.env['K3S_BIN'] !== undefined
/**
 * The kind of object that must survive each rotation: a Secret, or a ConfigMap with the fake k3s, which has
 * no Secrets.
 */
const PROBE_RESOURCE = isReal ? ['secret', 'generic'] : ['configmap']

describe.skipIf(skipOrFail())('rotation on a single SQLite server', () => {
  let site: Site
  let kubeconfig = ''

  beforeAll(async () => {
    site = await openSite({ name: 'alone', hosts: { one: 'server' } })
    await site.must(['apply', '-f', site.spec('alone', SPEC), '--yes', '--wait'], LONG_TIMEOUT)
    kubeconfig = join(site.adminDir, 'alone.yaml')
    writeFileSync(kubeconfig, await site.must(['kubeconfig', 'alone', '--admin-kubeconfig']), { mode: 0o600 })
    await site.kubectl(kubeconfig, 'create', ...PROBE_RESOURCE, 'kept', '--from-literal=word=still-here')
  }, 900_000)
  afterAll(() => site.close())

  const token = (user: 'server' | 'agent'): Promise<string> =>
    site.lab.host('one').must(`sed 's/.*:://; s/^[a-z]*://' /etc/rancher/k3s/drover-${user}-token`)
  /** Restarts k3s, as a reboot would, and returns the test Secret's value to prove that it is still readable. */
  const readValueAfterRestart = async (): Promise<string> => {
    await site.lab.host('one').must('systemctl restart k3s')
    const read = ['get', ...PROBE_RESOURCE.slice(0, 1), 'kept', '-o', 'json']
    const kept = await until('the Secret', () => site.kubectl(kubeconfig, ...read).catch(() => null), {
      limitMs: 120_000,
      everyMs: 1000,
    })
    const { word } = (JSON.parse(kept) as { data: { word: string } }).data
    return isReal ? Buffer.from(word, 'base64').toString() : word
  }

  test('data stays readable after the server and agent tokens are rotated and k3s is restarted', async () => {
    const before = [await token('server'), await token('agent')]
    await site.must(['rotate', 'server-token', 'alone', '--yes', '--wait'], LONG_TIMEOUT)
    await site.must(['rotate', 'agent-token', 'alone', '--yes', '--wait'], LONG_TIMEOUT)
    const after = [await token('server'), await token('agent')]
    expect(after.filter((one) => before.includes(one))).toEqual([])
    expect(await readValueAfterRestart()).toBe('still-here')
  }, 900_000)

  test.runIf(isReal)(
    'Secrets stay readable after the encryption keys are rotated and k3s is restarted',
    async () => {
      await site.must(['rotate', 'encryption-keys', 'alone', '--yes', '--wait'], LONG_TIMEOUT)
      expect(await readValueAfterRestart()).toBe('still-here')
    },
    900_000,
  )

  test('a snapshot taken before the token and key rotations can still be restored', async () => {
    const now = await token('server')
    const snapshot = 'before-server-token-1-1'
    await site.must(
      ['restore', 'alone', '--snapshot', snapshot, '--confirm', 'alone', '--wait'],
      LONG_TIMEOUT,
    )
    expect(await token('server')).not.toBe(now)
    expect(await readValueAfterRestart()).toBe('still-here')
  }, 900_000)
})
