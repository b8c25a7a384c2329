import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import type { PersonalKubeconfig } from '@drover/protocol/kubeconfig'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'

const SPEC = `cluster: home
k3s: { version: VERSION }
servers: { names: [one] }
agents: { select: { role: agent } }
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
`
const LONG_TIMEOUT = { timeoutMs: 600_000 }
const isReal = process.env['K3S_BIN'] !== undefined

describe.skipIf(skipOrFail())('kubeconfigs', () => {
  let site: Site
  const file = (name: string): string => join(site.adminDir, `${name}.kubeconfig`)
  const get = (name: string, ...args: string[]): Promise<string> =>
    site.must(['kubeconfig', 'home', '--to', file(name), ...args])
  const list = async (): Promise<string[]> =>
    (JSON.parse(await site.must(['kubeconfig', 'home', '--list', '-o', 'json'])) as PersonalKubeconfig[]).map(
      ({ user, role, state }) => `${user} ${role} ${state}`,
    )

  /** Runs kubectl. Returns `yes`, the reason of a refusal, or any other error. */
  const kubectl = (name: string, line: string): Promise<string> =>
    site.kubectl(file(name), ...line.split(' ')).then(
      () => 'yes',
      (error: Error) => /forbidden|unauthorized/i.exec(error.message)?.[0].toLowerCase() ?? error.message,
    )
  const accessOf = async (name: string) => ({
    nodes: await kubectl(name, 'get nodes'),
    secrets: await kubectl(name, 'get secrets -A'),
    write: await kubectl(name, `create configmap by-${name}`),
    label: await kubectl(name, `label node one by=${name} --overwrite`),
  })
  const VIEW = { nodes: 'yes', secrets: 'forbidden', write: 'forbidden', label: 'forbidden' }

  beforeAll(async () => {
    site = await openSite({ name: 'kubeconfig', hosts: { one: 'server', two: 'agent' } })
    await site.must(['apply', '-f', site.spec('home', SPEC), '--yes', '--wait'], LONG_TIMEOUT)
  }, 900_000)
  afterAll(() => site.close())

  test("view can't write or read Secrets, edit can, and only admin changes a Node", async () => {
    await get('view', '--role', 'view', '--user', 'anna', '--for', '10m')
    await get('edit', '--role', 'edit', '--user', 'ben')
    await get('admin', '--role', 'admin', '--user', 'cleo')
    expect(await accessOf('view')).toEqual(VIEW)
    expect(await accessOf('edit')).toEqual({ ...VIEW, secrets: 'yes', write: 'yes' })
    expect(await accessOf('admin')).toEqual({ nodes: 'yes', secrets: 'yes', write: 'yes', label: 'yes' })
  }, 300_000)

  test('kubectl reads a merged file, and uses the context that was added last', async () => {
    await get('merged', '--merge')
    await get('merged', '--merge', '--role', 'view', '--user', 'anna')
    expect(await accessOf('merged')).toEqual(VIEW)
  }, 300_000)

  test('revoking ends access, and a new kubeconfig neither revives the old one nor inherits its role', async () => {
    await site.must(['snapshot', 'create', 'home', '--wait'], LONG_TIMEOUT)
    await site.must(['kubeconfig', 'home', '--revoke', 'cleo'])
    await get('again', '--role', 'view', '--user', 'cleo')
    expect(await kubectl('admin', 'get nodes')).toBe('forbidden')
    expect(await accessOf('again')).toEqual(VIEW)
  }, 300_000)

  test('after a restore, a revoked kubeconfig is revoked again, and a newer one is listed as revoked', async () => {
    await get('everyday', '--everyday')
    await site.must(['restore', 'home', '--latest', '--confirm', 'home', '--wait'], LONG_TIMEOUT)
    await expect
      .poll(async () => (await list()).filter((one) => !one.endsWith('active')), {
        timeout: 120_000,
        interval: 1000,
      })
      .toEqual(['cleo admin revoked', 'cleo view revoked'])
    expect([await kubectl('admin', 'get nodes'), await kubectl('edit', 'get nodes')]).toEqual([
      'forbidden',
      'yes',
    ])
  }, 900_000)

  test(
    'an everyday kubeconfig that is newer than the restored snapshot is bound again',
    () =>
      expect
        .poll(() => kubectl('everyday', 'get secrets -A'), { timeout: 60_000, interval: 1000 })
        .toBe('yes'),
    300_000,
  )

  test("a server's policy.json can deny new kubeconfigs, while revoking still works", async () => {
    const one = site.lab.host('one')
    await one.must(`echo '{"version":1,"deny_types":["kubeconfig.issue"]}' > /etc/drover/policy.json`)
    await expect(get('denied', '--role', 'view')).rejects.toThrow('deny_types includes kubeconfig.issue')
    await site.must(['kubeconfig', 'home', '--revoke', 'anna'])
    expect(await kubectl('merged', 'get nodes')).toBe('forbidden')
    await one.must('rm /etc/drover/policy.json')
  }, 300_000)

  test.runIf(isReal)(
    'a stolen admin kubeconfig survives one CA rotation and is refused after the second (needs K3S_BIN)',
    async () => {
      await get('stolen', '--admin-kubeconfig')
      // A thief has no reason to check the server's certificate.
      const read = '--insecure-skip-tls-verify get --raw /api'
      await site.must(['rotate', 'ca', 'home', '--yes', '--wait'], LONG_TIMEOUT)
      expect([await kubectl('stolen', read), await kubectl('edit', 'get nodes')]).toEqual(['yes', 'yes'])
      await site.must(['rotate', 'ca', 'home', '--yes', '--wait'], LONG_TIMEOUT)
      expect(await kubectl('stolen', read)).toMatch(/unauthorized|must be logged in/)
      await get('merged', '--merge')
      expect(await kubectl('merged', 'wait --for=condition=Ready node/one node/two --timeout=25s')).toBe(
        'yes',
      )
      await get('view', '--role', 'view', '--user', 'anna')
      expect(await accessOf('view')).toEqual(VIEW)
    },
    1_200_000,
  )

  test("a token's rotation renews the everyday kubeconfig and ends its copies, and it stays revocable", async () => {
    await get('everyday', '--merge')
    copyFileSync(file('everyday'), file('copy'))
    await site.must(['rotate', 'token'])
    await expect
      .poll(() => kubectl('copy', 'get nodes'), { timeout: 60_000, interval: 1000 })
      .toBe('forbidden')
    expect(await kubectl('everyday', 'get secrets -A')).toBe('yes')
    const [user = ''] = (await list()).at(-1)?.split(' ') ?? []
    await site.must(['kubeconfig', 'home', '--revoke', user])
    expect(await kubectl('everyday', 'get nodes')).toBe('forbidden')
  }, 300_000)
})
