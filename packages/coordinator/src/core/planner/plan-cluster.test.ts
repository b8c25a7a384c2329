import {
  type HostFacts,
  type OpenOrder,
  type PlanInput,
  render,
  type Request,
  type Wait,
} from '@drover/protocol'
import { freeze } from '@drover/test/kit/builders/freeze.ts'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { settledFacts, settledInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { ARTIFACTS, buildInput } from '@drover/test/kit/builders/plan-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { buildRequest } from '@drover/test/kit/builders/request.ts'
import { describe, expect, it } from 'vitest'
import { planCluster } from './plan-cluster.ts'

const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
const hosts = [
  buildHost({ name: 'one' }),
  buildHost({ name: 'two', ip: '10.0.0.12', labels: { role: 'worker' } }),
]
const bare = freeze(buildInput({ hosts }).input)
const ready = freeze(settledInput(bare))
const request = (kind: Request['kind'], state: Request['state'] = 'open'): Request =>
  buildRequest(kind, {}, { state })

const done = (input: PlanInput): readonly string[] =>
  planCluster(input).actions.map(({ kind, host }) => `${kind} ${input.view.hosts[host]?.name ?? host}`)
const waits = (input: PlanInput): readonly string[] =>
  planCluster(input).waits.map((wait: Wait) => wait.key.replace(ONE, 'one').replace(TWO, 'two'))
const prepared = (name: 'one' | 'two'): Partial<HostFacts> => ({
  ...settledFacts(bare, hostIdOf(name)),
  k3s: {
    role: name === 'one' ? 'server' : 'agent',
    state: 'stopped',
    wasActive: false,
    current: false,
    incarnation: 1,
  },
  node: 'absent',
})
const k3s = (name: 'one' | 'two', patch: Partial<NonNullable<HostFacts['k3s']>>): Partial<HostFacts> => {
  const { k3s: running } = settledFacts(bare, hostIdOf(name))
  return { k3s: running === null ? null : { ...running, ...patch } }
}

describe('two bare hosts', () => {
  it('installs the binary first, then the config, and starts nothing before the host has its claim', () => {
    expect(done(bare)).toEqual(['binary.install one', 'binary.install two'])
    expect(done(withFacts(bare, { [TWO]: { binary: settledFacts(bare, TWO).binary ?? null } }))).toEqual([
      'binary.install one',
      'k3s.config two',
    ])
    expect(waits(bare)).toEqual(['claim@one', 'api@one'])
    expect(planCluster(bare).findings).toEqual([])
  })

  it('returns the same action keys for the same input', () => {
    expect(planCluster(structuredClone(bare))).toEqual(planCluster(bare))
  })

  it('explains why a binary of the right version is reinstalled', () => {
    const other = { sha256: 'e'.repeat(64), version: bare.spec.k3s.version }
    const action = planCluster(withFacts(bare, { [ONE]: { binary: other } })).actions.find(({ key }) =>
      key.startsWith('binary.install'),
    )
    expect(action === undefined ? '' : render(action.why)).toBe(
      "one has v1.36.2+k3s1, but its binary or images don't match the SHA-256 recorded for the cluster",
    )
  })
  it('waits for a server that has its claim and config but no binary', () => {
    const input = withFacts(bare, { [ONE]: { ...prepared('one'), binary: null } })
    expect(done(input)).not.toContain('k3s.start one')
    expect(planCluster(input).waits.map(({ reason }) => render(reason))).toContain(
      'still missing: the k3s binary',
    )
  })

  it('starts the first server once it is prepared, and the agent once the API is up', () => {
    const input = withFacts(bare, { [ONE]: prepared('one'), [TWO]: prepared('two') })
    expect(done(input)).toEqual(['k3s.start one'])
    expect(planCluster(input).actions[0]?.params).toEqual({
      role: 'server',
      cluster: 'home',
      incarnation: 1,
      initialises: true,
      datastore: 'sqlite',
    })
    expect(done(withFacts(input, { [ONE]: settledFacts(bare, ONE) }, 'up'))).toEqual(['k3s.start two'])
  })

  it("waits for a started server's API, then for its Node", () => {
    const started = withFacts(ready, { [ONE]: { ...settledFacts(bare, ONE), node: 'notReady' } })
    expect(waits(withFacts(started, {}, 'down'))).toEqual(['api@one'])
    expect(waits(started)).toEqual(['node@one'])
    expect(
      waits(withFacts(ready, { [ONE]: k3s('one', { state: 'starting', current: false }) }, 'down')),
    ).toEqual(['api@one'])
  })

  it('restarts k3s when it has failed or stopped', () => {
    expect(done(withFacts(ready, { [ONE]: k3s('one', { state: 'failed' }) }, 'down'))).toEqual([
      'k3s.start one',
    ])
    expect(done(withFacts(ready, { [TWO]: k3s('two', { state: 'stopped' }) }))).toEqual(['k3s.start two'])
  })

  it("waits for an agent that is still being prepared or isn't Ready", () => {
    expect(waits(withFacts(ready, { [TWO]: { ...prepared('two'), binary: null } }))).toEqual(['prepared@two'])
    expect(waits(withFacts(ready, { [TWO]: { node: 'notReady' } }))).toEqual(['node@two'])
  })

  it('plans nothing when the cluster matches the spec', () => {
    expect(planCluster(ready)).toEqual({ actions: [], waits: [], findings: [] })
  })

  it("doesn't wait for a Node that a user cordoned", () => {
    expect(
      planCluster(withFacts(ready, { [ONE]: { node: 'cordoned' }, [TWO]: { node: 'cordoned' } })).waits,
    ).toEqual([])
  })
})

describe('unreachable hosts', () => {
  const away = (input: PlanInput, name: string, age: number): PlanInput => {
    const id = hostIdOf(name)
    const host = input.view.hosts[id]
    if (host === undefined) throw new Error(name)
    return {
      ...input,
      view: {
        ...input.view,
        hosts: { ...input.view.hosts, [id]: { ...host, online: { value: age > 0, seenAt: 0 } } },
      },
      now: age,
    }
  }

  it('waits for an offline host and sends it no action', () => {
    const input = away(bare, 'two', 0)
    expect(done(input)).toEqual(['binary.install one'])
    expect(waits(input)).toContain('offline@two')
  })

  it('waits for a host whose facts are stale or missing, and shows their age', () => {
    const old = planCluster({ ...bare, now: 45_001 })
    expect(old.actions).toEqual([])
    expect(old.waits.map(({ reason }) => render(reason))).toContain('its last report is 45 s old')
    const host = bare.view.hosts[TWO]
    const input =
      host === undefined
        ? bare
        : {
            ...bare,
            view: { ...bare.view, hosts: { ...bare.view.hosts, [TWO]: { ...host, seenAt: null } } },
          }
    expect(done(input)).toEqual(['binary.install one'])
    expect(waits(input)).toContain('stale@two')
  })

  it('still plans with facts that are exactly 45 s old', () =>
    expect(planCluster({ ...bare, now: 45_000 }).actions).toHaveLength(2))

  it('skips a member missing from the view, and plans nothing if the first server is missing', () => {
    const { [TWO]: _two, ...rest } = bare.view.hosts
    expect(done({ ...bare, view: { ...bare.view, hosts: rest } })).toEqual(['binary.install one'])
    const { [ONE]: _one, ...headless } = ready.view.hosts
    expect(
      planCluster({ ...ready, requests: [request('kubeconfig')], view: { ...ready.view, hosts: headless } }),
    ).toMatchObject({ actions: [], waits: [] })
  })
})

describe('a spec change', () => {
  const spec = buildSpec({ options: { debug: true } })
  const changed = { ...ready, spec }

  it('writes the config on all hosts before restarting any', () => {
    expect(done(changed)).toEqual(['k3s.config one', 'k3s.config two'])
  })

  it('restarts the server before the agents, with the same action as its first start', () => {
    const text = (id: typeof ONE): Partial<HostFacts> => ({ config: settledFacts(changed, id).config })
    const stale = withFacts(changed, {
      [ONE]: { ...text(ONE), ...k3s('one', { current: false }) },
      [TWO]: { ...text(TWO), ...k3s('two', { current: false }) },
    })
    expect(done(stale)).toEqual(['k3s.start one'])
    const first = planCluster(withFacts(bare, { [ONE]: prepared('one'), [TWO]: prepared('two') })).actions[0]
    expect(planCluster(stale).actions[0]?.key).toBe(first?.key)
    expect(done(withFacts(stale, { [ONE]: k3s('one', {}) }))).toEqual(['k3s.start two'])
  })

  it('reinstalls the binary or images when their hash differs', () => {
    const artifacts = {
      ...ARTIFACTS,
      amd64: { binary: 'c'.repeat(64), images: [{ name: 'x.tar', sha256: 'd'.repeat(64) }] },
    }
    const input = { ...ready, settled: { ...ready.settled, artifacts } }
    expect(done(input)).toEqual(['binary.install one', 'binary.install two'])
    expect(
      done(withFacts(input, { [ONE]: { binary: { version: spec.k3s.version, sha256: 'c'.repeat(64) } } })),
    ).toHaveLength(2)
  })

  it('restarts a failed server with corrected settings even though the API is down', () => {
    const stale = withFacts(ready, { [ONE]: k3s('one', { current: false, state: 'failed' }) }, 'down')
    expect(done(stale)).toEqual(['k3s.start one'])
  })

  it('reports a fatal finding and installs nothing for an architecture without a known hash', () => {
    const input = { ...bare, settled: { ...bare.settled, artifacts: {} } }
    expect(done(input)).toEqual([])
    expect(planCluster(input).findings.map(({ said }) => render(said))).toEqual(
      Array.from({ length: 2 }, () => 'there is no SHA-256 on record for k3s v1.36.2+k3s1 on amd64'),
    )
  })
})

describe('orders in flight', () => {
  const [install] = planCluster(bare).actions
  const open = (patch: Partial<OpenOrder>): readonly OpenOrder[] =>
    install === undefined
      ? []
      : [
          {
            key: install.key,
            host: install.host,
            class: install.class,
            change: null,
            endedAt: null,
            ...patch,
          },
        ]

  it('waits for an order instead of resending it, until facts newer than its end arrive', () => {
    for (const endedAt of [null, 5]) {
      const input = { ...bare, open: open({ endedAt }) }
      expect(done(input)).toEqual(['binary.install two'])
      expect(planCluster(input).waits.map(({ reason }) => render(reason))).toContain('running binary.install')
    }
  })

  it('also waits for an order of a kind that this coordinator no longer knows', () => {
    const input = { ...ready, open: open({ key: 'old.step@h-x#{}', host: hostIdOf('gone') }) }
    expect(planCluster(input).waits.map(({ reason }) => render(reason))).toEqual(['running old.step'])
  })

  it('makes no other server change while one is in flight', () => {
    const stopped = withFacts(ready, { [ONE]: k3s('one', { state: 'failed' }) }, 'down')
    expect(
      done({ ...stopped, open: open({ key: 'k3s.start@x#{}', class: 'disrupt', change: ONE }) }),
    ).toEqual([])
  })
})

describe('requests', () => {
  it('reads a kubeconfig from the first server once the API is up, once per request', () => {
    const input = { ...ready, requests: [request('kubeconfig')] }
    expect(done(input)).toEqual(['kubeconfig.read one'])
    expect(planCluster(input).actions[0]?.params).toEqual({
      request: `req-${'a'.repeat(16)}`,
      server: 'https://10.0.0.11:6443',
      context: 'home',
    })
    expect(waits(withFacts(input, {}, 'down'))).toContain('api@one')
    const answered = {
      ...input.view.facts,
      answered: { value: { [`req-${'a'.repeat(16)}`]: true as const }, seenAt: 0 },
    }
    expect(done({ ...input, view: { ...input.view, facts: answered } })).toEqual([])
    expect(done({ ...ready, requests: [request('kubeconfig', 'withdrawn')] })).toEqual([])
  })

  it('deletes a cluster by uninstalling agents, then the server, and runs no other rule', () => {
    const input = {
      ...ready,
      requests: [request('delete-cluster')],
      spec: buildSpec({ options: { debug: true } }),
    }
    expect(done(input)).toEqual(['k3s.uninstall two'])
    const gone = {
      binary: null,
      images: {},
      config: null,
      claim: null,
      k3s: null,
      route: 'real',
      node: 'absent',
    } as const
    expect(done(withFacts(input, { [TWO]: gone }))).toEqual(['k3s.uninstall one'])
    const all = withFacts(input, { [ONE]: gone, [TWO]: gone })
    expect(planCluster(all)).toEqual({ actions: [], waits: [], findings: [] })
    expect(done({ ...all, requests: [request('delete-cluster', 'done')] })).toEqual([])
    expect(done({ ...all, requests: [request('delete-cluster', 'withdrawn')] })).not.toEqual([])
  })

  it('skips a host that another cluster has claimed when deleting a cluster', () => {
    const input = { ...ready, requests: [request('delete-cluster')] }
    const { claim } = settledFacts(ready, TWO)
    const other = claim === null ? null : { ...claim, cluster: 'shop' as never }
    expect(done(withFacts(input, { [TWO]: { claim: other } }))).toEqual(['k3s.uninstall one'])
  })
})

describe('many agents', () => {
  const many = [
    hosts[0],
    ...Array.from({ length: 25 }, (_, index) =>
      buildHost({ name: `n${index}`, ip: `10.0.0.${20 + index}`, labels: { role: 'worker' } }),
    ),
  ]
  const input = buildInput({ hosts: many.flatMap((host) => (host === undefined ? [] : [host])) }).input

  it('restarts a tenth of the agents at a time', () => {
    const running = settledInput(input)
    const stale = withFacts(
      running,
      Object.fromEntries(
        Object.keys(running.settled.roles).map((id) => [
          id,
          id === ONE ? {} : k3s('two', { current: false }),
        ]),
      ),
    )
    expect(planCluster(stale).actions).toHaveLength(3)
  })
})
