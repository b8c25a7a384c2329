import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { works } from './k3s-cluster.ts'
import type { Machine } from './machine.ts'
import { addMachine } from './recovery-events.ts'
import { ModelSite } from './site.ts'
import { type ClusterName, DAY, FIRST_CHANGE, FIRST_VERSION, HOUR, nextPatchOf } from './specs.ts'
import { planAndApprove } from './turn.ts'

const NEXT_VERSION = nextPatchOf(FIRST_VERSION)

describe('upkeep beside an unfinished goal', () => {
  let template: ModelSite
  let site: ModelSite
  beforeAll(async () => {
    template = await ModelSite.createTemplate()
  }, 120_000)
  beforeEach(async () => {
    site = await template.copy()
    return () => site.remove()
  })
  afterAll(() => template.removeTemplate())

  const machine = (name: string) => site.world.machines.find((one) => one.name === name) as Machine
  const isWorking = (name: string) => works(site.siteOf(machine(name).site as ClusterName), machine(name))
  const versionsOf = (cluster: ClusterName) => site.membersOf(cluster).map(({ facts }) => facts.k3s?.runs)
  const move = (name: string) => void (machine(name).ip = machine(name).ip.replace(/\d+$/, '1$&'))

  /** Records the steps that reach the machines from now on, and fails those that match. */
  const watchSteps = (failing?: RegExp) => {
    const steps = { sent: [] as string[], failing }
    for (const one of site.world.machines) {
      const set = one.running.set.bind(one.running)
      one.running.set = (id, step) => {
        const { kind, attempt } = step.order
        steps.sent.push(`${one.name} ${kind}`)
        if (steps.failing?.test(`${one.name} ${kind}`) !== true) return set(id, step)
        const failure = {
          code: 'step.tool',
          message: "it didn't work",
          evidence: '',
          undone: 'undone',
        } as const
        one.results.set(id, { order: id, attempt, elapsedMs: 5, state: 'failed', ...failure })
        return one.running
      }
    }
    return steps
  }
  const approve = async (cluster: ClusterName, choices: object, edit = (spec: string) => spec) => {
    const spec = edit(site.specOf(cluster, { change: FIRST_CHANGE, ...choices }))
    expect(await planAndApprove(site, `clusters/${cluster}/forecast`, { spec })).not.toBeNull()
    const id = site.state.runs.get(cluster)?.id ?? ''
    await site.pass(HOUR)
    return id
  }

  it('a server rejoins with its old k3s while a download fails, and the same run finishes later', async () => {
    const steps = watchSteps(/binary\./)
    const run = await approve('home', { version: NEXT_VERSION }, (spec) =>
      spec.replace(/^(?:upgrade|osUpdates):.*/gm, ''),
    )
    move('home-2')
    await site.pass(HOUR)
    expect([isWorking('home-2'), versionsOf('home')]).toEqual([true, Array(3).fill(FIRST_VERSION)])
    steps.failing = undefined
    await site.must('retry', run, '--wait')
    expect(versionsOf('home')).toEqual(Array(3).fill(NEXT_VERSION))
  })

  it('no other server restarts with the k3s that awaits its window', async () => {
    await approve('home', { version: NEXT_VERSION })
    const steps = watchSteps()
    move('home-1')
    await site.pass(HOUR)
    expect(isWorking('home-1')).toBe(true)
    expect(steps.sent.filter((step) => step.endsWith('k3s.start'))).toEqual(['home-1 k3s.start'])
  })

  it("a server doesn't rejoin with an option that no server has taken", async () => {
    const steps = watchSteps(/k3s\.config/)
    await approve('home', { change: 222 })
    steps.failing = undefined
    move('home-2')
    await site.pass(HOUR)
    expect(isWorking('home-2')).toBe(true)
    expect(site.membersOf('home').filter(({ facts }) => facts.config?.text.includes('max-pods=222'))).toEqual(
      [],
    )
  })

  it('a server rejoins with the options that it has, although the rest of their goal has failed', async () => {
    watchSteps(/packages\.install/)
    await approve('home', { change: 222 }, (spec) => `${spec}packages: [curl]\n`)
    move('home-2')
    await site.pass(HOUR)
    expect([isWorking('home-2'), machine('home-2').facts.config?.text]).toEqual([
      true,
      expect.stringContaining('max-pods=222'),
    ])
  })

  it('a server rejoins behind the firewall that the hosts have', async () => {
    const steps = watchSteps(/firewall\.stage/)
    await approve('home', {}, (spec) => spec.replace(/admins: \[.*?\]/, 'admins: [10.0.0.0/16]'))
    steps.failing = undefined
    steps.sent.length = 0
    move('home-2')
    await site.pass(HOUR)
    expect([isWorking('home-2'), steps.sent.filter((step) => step.endsWith('firewall.stage'))]).toEqual([
      true,
      [],
    ])
  })

  it("a dead server's successor gets the k3s that the others run", async () => {
    const steps = watchSteps(/binary\./)
    const run = await approve('home', { version: NEXT_VERSION })
    steps.failing = /home-[123] binary\./
    machine('home-3').power = 'lost'
    await site.pass(2 * HOUR)
    await site.pass(HOUR)
    expect([isWorking('home-4'), machine('home-4').facts.k3s?.runs]).toEqual([true, FIRST_VERSION])
    await site.must('cancel', run)
    await site.pass(HOUR)
    expect((await site.cli('doctor', 'home')).out).not.toContain('replaced or removed')
  })

  it("an upgrade that takes a repair's place lets the successor join first", async () => {
    machine('home-3').power = 'lost'
    while (site.state.runs.get('home')?.origin !== 'repair') await site.tick(60_000)
    site.world.k3s.home.obstacles.add('new-releases')
    await approve('home', { version: NEXT_VERSION })
    expect([isWorking('home-4'), machine('home-4').facts.k3s?.runs]).toEqual([true, FIRST_VERSION])
  })

  it("a person's move goes on by itself after a harmless step has failed", async () => {
    const steps = watchSteps(/firewall\.members/)
    move('home-2')
    await site.tick()
    const run = await approve('home', {})
    expect([site.state.runs.get('home')?.id, isWorking('home-2')]).toEqual([run, false])
    steps.failing = undefined
    await site.pass(2 * HOUR)
    expect(isWorking('home-2')).toBe(true)
  })

  it("a plan that leaves a host out can't be approved once that host has joined", async () => {
    site.world.k3s.edge.obstacles.add('downloads')
    const agent = await addMachine(site, 'edge', 'agent')
    const run = await approve('edge', {})
    const spec = site.specOf('edge', { change: 222 }).replace(/^agents:.*/m, 'agents: { names: [edge-2] }')
    const { id, hash } = (await site.api('POST /api/v1/clusters/edge/forecast', { spec })).json
    site.world.k3s.edge.obstacles.clear()
    await site.must('retry', run, '--wait')
    const { text } = await site.api(`POST /api/v1/forecasts/${String(id)}/approve`, { hash })
    expect(text).toContain(`${agent.name} has joined edge since this plan was made`)
  })

  it('the only staying server rejoins while the others refuse their drain, and those stay', async () => {
    const steps = watchSteps(/node\.drain/)
    const run = await approve('home', { servers: 1 })
    move('home-1')
    await site.pass(HOUR)
    expect(['home-1', 'home-2', 'home-3'].map(isWorking)).toEqual([true, true, true])
    steps.failing = undefined
    await site.must('retry', run, '--wait')
    expect([...site.siteOf('home').k3s.members.keys()]).toEqual(['home-1'])
  })

  it('servers that refuse their drain get new certificates', async () => {
    watchSteps(/node\.drain/)
    await approve('home', { servers: 1 })
    const soon = site.now + 20 * DAY
    for (const one of site.membersOf('home')) one.certificatesEndAt = soon
    for (const time of [DAY, HOUR, HOUR]) await site.pass(time)
    expect(site.membersOf('home').map(({ certificatesEndAt }) => certificatesEndAt > soon)).toEqual([
      true,
      true,
      true,
    ])
  })

  it.each([/binary\./, /edge-1 binary\./])(
    'an agent follows its only server while %s fails',
    async (failing) => {
      watchSteps(failing)
      await approve('edge', { version: NEXT_VERSION })
      move('edge-1')
      await site.pass(HOUR)
      expect(['edge-1', 'edge-2'].map(isWorking)).toEqual([true, true])
    },
  )

  it('the only server is moved on SQLite while its migration to etcd is paused', async () => {
    const spec = site.specOf('edge', { change: FIRST_CHANGE })
    await planAndApprove(site, 'clusters/edge/forecast', { spec: `${spec}datastore: etcd\n` })
    await site.must('pause', site.state.runs.get('edge')?.id ?? '')
    move('edge-1')
    await site.pass(HOUR)
    expect([isWorking('edge-1'), machine('edge-1').facts.k3s?.datastore]).toEqual([true, 'sqlite'])
  })

  it('drover apply moves a whole cluster before it stops at a download', async () => {
    watchSteps(/binary\./)
    await approve('home', { version: NEXT_VERSION })
    for (const { name } of site.membersOf('home')) move(name)
    await site.pass(HOUR)
    await site.must('apply', 'home', '--yes')
    await site.pass(HOUR)
    expect([['home-1', 'home-2', 'home-3'].map(isWorking), site.losses]).toEqual([[true, true, true], []])
  })
})
