import { readFileSync, writeFileSync } from 'node:fs'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { ModelSite } from '../kit/model/site.ts'
import { FIRST_VERSION, MINUTE } from '../kit/model/specs.ts'

const SPEC = `cluster: home
k3s:   { version: ${FIRST_VERSION} }
servers: [home-1, home-2, home-3] # rack 1
agents: [home-4]
`

describe('drover delete host', () => {
  let template: ModelSite
  let site: ModelSite
  let file: string
  const retire = (...argv: string[]) => site.cli('delete', 'host', ...argv, '-f', file)
  const readRoles = async (): Promise<string> =>
    (JSON.parse(await site.must('get', 'hosts', '-o', 'json')) as { name: string; role: string }[])
      .map(({ name, role }) => `${name} ${role}`)
      .join(', ')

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
  })
  afterEach(() => site.remove())

  it("leaves one of three servers, keeps the file's other edits unapplied, and refuses the last server", async () => {
    writeFileSync(file, `${SPEC}relay: true\n`)
    const { code, out, err } = await retire('home-1', '--yes', '-o', 'json')
    expect(err).toMatch(/home-3 becomes an agent[^]*hasn't wiped it: this machine has no ssh login/)
    expect([code, JSON.parse(out)]).toMatchObject([
      0,
      { name: 'home-1', isWiped: false, run: { state: 'done' } },
    ])
    expect(await readRoles()).toBe('home-2 server, home-3 agent, home-4 agent')
    const edited = SPEC.replace('home-1, home-2, home-3', 'home-2').replace('home-4', 'home-4, home-3')
    expect(readFileSync(file, 'utf8')).toBe(`${edited}relay: true\ndatastore: etcd\n`)
    expect(await site.must('get', 'spec', 'home')).toBe(`${edited}datastore: etcd\n`)
    expect((await retire('home-2', '--yes')).err).toContain('home-2 is the only server of home')
  })

  it("gives the Node of a host whose role changes its user's labels and taints again, once", async () => {
    const { ownLabels } = site.world.k3s.home
    const own = ['node-role.kubernetes.io/worker=', 'gpu=:NoSchedule']
    ownLabels.set('home-3', own)
    expect(await retire('home-1', '--yes')).toMatchObject({ code: 0 })
    expect(ownLabels.get('home-3')).toEqual(own)
    const config = site.membersOf('home').find(({ name }) => name === 'home-3')?.facts.config?.text
    expect(config).toContain('node-taint:\n  - "gpu=:NoSchedule"')
    expect(config).not.toContain('worker')
    ownLabels.clear()
    expect(await site.must('apply', '-f', file, '--yes')).toContain('Nothing to do')
    writeFileSync(file, `${readFileSync(file, 'utf8')}nodes: { home-3: { labels: { disk: nvme } } }\n`)
    expect(await site.must('apply', '-f', file, '--yes', '--wait')).not.toContain('gpu')
    expect([ownLabels.size, site.world.k3s.home.nodes['home-3']?.given?.[0]]).toEqual([0, 'disk=nvme'])
  })

  it('promotes an agent with --servers 3', async () => {
    expect(await retire('home-2', '--servers', '3', '--yes')).toMatchObject({ code: 0 })
    expect(await readRoles()).toBe('home-1 server, home-3 server, home-4 server')
  })

  it('changes nothing in a dry run, without consent, with too few hosts, or for an unreachable host', async () => {
    const before = await readRoles()
    expect(await retire('home-2', '--dry-run', '--yes')).toMatchObject({ code: 0 })
    expect((await retire('home-2')).err).toContain('--confirm home-2')
    expect((await retire('home-2', '--servers', '5', '--yes')).err).toContain('too few hosts')
    Object.assign(site.world.machines[3] ?? {}, { power: 'off' })
    await site.pass(5 * MINUTE)
    expect((await retire('home-4', '--yes')).err).toContain('drover replace host home-4')
    expect([await readRoles(), readFileSync(file, 'utf8')]).toEqual([before, SPEC])
  })
})
