import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { parse } from 'yaml'
import { mergeKubeconfig } from '../../packages/cli/src/kubeconfig/merge-kubeconfig.ts'
import { ModelSite } from '../kit/model/site.ts'
import { FIRST_VERSION, MINUTE } from '../kit/model/specs.ts'

const SPEC = `# Our cluster
cluster: home
k3s:   { version: ${FIRST_VERSION} }
servers: { names: [home-1, home-2, home-3] } # rack 1
`
const urlOf = (host: number): string => `https://10.0.0.1${String(host)}:6443`

const addContext = (name: string, server: string, ca = 'ours'): void => {
  const cluster = { server, 'certificate-authority-data': btoa(ca) }
  const entries = {
    clusters: [{ name, cluster }],
    users: [{ name, user: { 'client-key-data': 'key' } }],
    contexts: [{ name, context: { cluster: name, user: name } }],
  }
  mergeKubeconfig(JSON.stringify({ kind: 'Config', ...entries }))
}

describe('drover replace host', () => {
  let template: ModelSite
  let site: ModelSite
  let file: string
  let kubeconfig: string
  const replace = (): Promise<string> =>
    site.must('replace', 'host', 'home-1', '--with', 'home-4', '-f', file, '--yes')

  beforeAll(async () => {
    template = await ModelSite.createTemplate(0, {
      places: [1, 2, 3, 4].map((n) => ({
        name: `home-${String(n)}`,
        ip: `10.0.0.1${String(n)}`,
        site: 'home',
        role: 'server',
      })),
      createClusters: async (one) => {
        await one.must('apply', '-f', one.writeSpec('home', SPEC), '--yes')
      },
    })
  }, 120_000)
  afterAll(() => template.removeTemplate())
  beforeEach(async () => {
    site = await template.copy()
    file = site.writeSpec('home', SPEC)
    kubeconfig = join(site.folder, 'kubeconfig')
    vi.stubEnv('KUBECONFIG', kubeconfig)
    vi.stubEnv('DROVER_PROFILE', join(site.folder, 'profile.json'))
    writeFileSync(join(site.folder, 'profile.json'), '{}', { mode: 0o600 })
    Object.assign(site.world.machines[0] ?? {}, { power: 'off' })
    await site.pass(5 * MINUTE)
  })
  afterEach(async () => {
    vi.unstubAllEnvs()
    await site.remove()
  })

  it("updates the spec file, and only its own cluster's contexts", async () => {
    addContext('other', urlOf(1), 'theirs')
    addContext('home', urlOf(1))
    for (const host of [3, 2, 1]) addContext(`home/home-${String(host)}`, urlOf(host))
    expect(await replace()).toContain(
      `Updated kubectl's contexts in ${kubeconfig}.\nUpdated the spec in ${file}.`,
    )
    expect(readFileSync(file, 'utf8')).toBe(SPEC.replace('home-1', 'home-4'))
    const config: unknown = parse(readFileSync(kubeconfig, 'utf8'))
    const names = ['other', 'home', 'home/home-3', 'home/home-2', 'home/home-4']
    expect(config).toMatchObject({
      'current-context': 'home',
      clusters: [1, 2, 3, 2, 4].map((host, at) => ({ name: names[at], cluster: { server: urlOf(host) } })),
      users: names.map((name) => ({ name, user: { 'client-key-data': 'key' } })),
      contexts: names.map((name) => ({ name, context: { cluster: name, user: name } })),
    })
    await site.pass(20 * MINUTE)
    expect(await site.must('plan', '-f', file)).toContain('Nothing to do')
  })

  it('leaves an edited spec file and a broken kubeconfig alone, and says what to do', async () => {
    writeFileSync(file, `${SPEC}relay: true\n`)
    writeFileSync(kubeconfig, 'clusters: [')
    expect(await replace()).toMatch(
      /weren't updated.*drover kubeconfig home --merge\n\nMake this change.*\n.*home-4/,
    )
    expect([file, kubeconfig].map((path) => readFileSync(path, 'utf8'))).toEqual([
      `${SPEC}relay: true\n`,
      'clusters: [',
    ])
  })
})
