import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { EtcdResponseSchema, RunResponseSchema, type RunResponse } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import * as z from 'zod'
import { etcdMembersOn } from './drover/etcd-members.ts'
import { type K3sBinary, nextK3sBinary } from './drover/k3s-binary.ts'
import { readStepJournals } from './drover/journal-triggers.ts'
import { listResources, openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const SERVERS = ['one', 'two', 'three'] as const
const ALL = [...SERVERS, 'four'] as const

const specOf = (version: string): string =>
  `cluster: upgraded
k3s: { version: ${version}, origin: cache }
servers: { names: [${SERVERS.join(', ')}] }
agents: { names: [four] }
upgrade: { drain: true }
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
`

const NodesSchema = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ name: z.string(), labels: z.record(z.string(), z.string()).default({}) }),
      spec: z.object({ unschedulable: z.boolean().default(false) }).prefault({}),
      status: z.object({ nodeInfo: z.object({ kubeletVersion: z.string() }) }),
    }),
  ),
})
type Node = { readonly version: string; readonly isCordoned: boolean; readonly isMarked: boolean }
type Nodes = Readonly<Record<string, Node>>

describe.skipIf(skipOrFail())('upgrading three servers and an agent with draining', () => {
  let site: Site
  let next: K3sBinary
  let kubeconfig = ''
  const nodes = async (): Promise<Nodes | null> => {
    try {
      const { items } = NodesSchema.parse(
        JSON.parse(await site.kubectl(kubeconfig, 'get', 'nodes', '-o', 'json')),
      )
      return Object.fromEntries(
        items.map(({ metadata: { name, labels }, spec, status }) => [
          name,
          {
            version: status.nodeInfo.kubeletVersion,
            isCordoned: spec.unschedulable,
            isMarked: 'drover/drained' in labels,
          },
        ]),
      )
    } catch {
      return null
    }
  }
  const kubectl = (...args: readonly string[]): Promise<string> => site.kubectl(kubeconfig, ...args)
  const apply = (version: string, ...args: readonly string[]): Promise<string> =>
    site.must(['apply', '-f', site.spec('upgraded', specOf(version)), '--yes', ...args], {
      timeoutMs: 900_000,
    })
  const run = async (): Promise<RunResponse | undefined> =>
    (await listResources(site, 'runs', RunResponseSchema))[0]
  /** Waits until Drover has cordoned at least one Node, and returns their names. */
  const waitForDrainedNodes = (): Promise<readonly string[]> =>
    until(
      'a Node that Drover has drained',
      async () => {
        const marked = Object.entries((await nodes()) ?? {}).filter(
          ([, node]) => node.isMarked && node.isCordoned,
        )
        return marked.length === 0 ? null : marked.map(([name]) => name)
      },
      { limitMs: 300_000 },
    )
  const waitForRunState = (state: RunResponse['state']): Promise<RunResponse> =>
    until(
      `a run that is ${state}`,
      async () => {
        const now = await run()
        if (now?.state === 'asking') throw new Error(JSON.stringify(now.said))
        return now?.state === state ? now : null
      },
      { limitMs: 900_000, everyMs: 1_000 },
    )
  const leader = async (): Promise<string> => {
    const etcd = EtcdResponseSchema.parse(
      JSON.parse(await site.must(['get', 'members', 'upgraded', '-o', 'json'])),
    )
    return etcd.members.find((member) => member.leader)?.host ?? ''
  }

  const memberIds = async () => (await etcdMembersOn(site.lab.host('one'))).map(({ id }) => id).toSorted()

  beforeAll(async () => {
    site = await openSite({
      name: 'upgrade-ha',
      hosts: { one: 'server', two: 'server', three: 'server', four: 'worker' },
    })
    next = await nextK3sBinary(join(site.adminDir, 'next'), site.k3s)
    await site.must(['artifacts', 'import', next.path, '--version', next.version])
    await apply(site.k3s.version, '--wait')
    kubeconfig = join(site.adminDir, 'upgraded.kubeconfig')
    writeFileSync(kubeconfig, await site.must(['kubeconfig', 'upgraded']), { mode: 0o600 })
  }, 900_000)
  afterAll(() => site.close())

  test("an upgrade survives a coordinator crash, restarts followers, leader and agent in turn, and keeps etcd and a user's cordon", async () => {
    await kubectl('cordon', 'four')
    // A report of the cordon between the plan and its approval would make the plan stale.
    await expect.poll(() => site.must(['status', 'upgraded']), { timeout: 60_000 }).toMatch(/four .*cordoned/)
    await kubectl('create', 'configmap', 'kept', '-n', 'default')
    const led = await leader()
    const members = await memberIds()
    const since = Date.now()
    await apply(next.version)
    await waitForDrainedNodes()
    await site.killCoordinator()
    await site.startCoordinator()
    await waitForRunState('done')
    const restarts = ALL.map((name) => ({
      name,
      at: readStepJournals(site.lab.host(name), since).find(({ kind }) => kind === 'k3s.start')?.at ?? 0,
    })).toSorted((a, b) => a.at - b.at)
    expect(restarts.slice(-2).map(({ name }) => name)).toEqual([led, 'four'])
    expect(await memberIds()).toEqual(members)
    expect(await kubectl('get', 'configmaps', '-n', 'default', '-o', 'name')).toContain('configmap/kept\n')
    const after = { version: next.version, isCordoned: false, isMarked: false }
    expect(await nodes()).toEqual({
      one: after,
      two: after,
      three: after,
      four: { ...after, isCordoned: true },
    })
    await kubectl('uncordon', 'four')
    expect(await apply(next.version)).toContain('Nothing to do')
  })

  test('pausing a k3s patch downgrade uncordons the drained Nodes, and resuming completes it', async () => {
    const file = site.spec('back', specOf(site.k3s.version))
    const plan = await site.must(['plan', '-f', file])
    expect(plan).toContain(`is rolled back from ${next.version} to ${site.k3s.version}`)
    await apply(site.k3s.version)
    await waitForDrainedNodes()
    const { id } = (await run()) ?? { id: '' }
    expect(await site.must(['pause', id])).toContain(`drover resume ${id}`)
    const open = await until('Nodes that all accept pods', async () => {
      const now = Object.values((await nodes()) ?? {})
      return now.length === ALL.length && now.every((node) => !node.isCordoned && !node.isMarked) ? now : null
    })
    expect(open.some(({ version }) => version === next.version)).toBe(true)
    expect((await run())?.state).toBe('paused')
    await site.must(['resume', id])
    await waitForRunState('done')
    const before = { version: site.k3s.version, isCordoned: false, isMarked: false }
    expect(await nodes()).toEqual(Object.fromEntries(ALL.map((name) => [name, before])))
  })
})
