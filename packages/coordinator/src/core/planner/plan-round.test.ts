import {
  type HostFacts,
  type InFlightOrder,
  type PlannerInput,
  formatMessage,
  type Request,
  type Wait,
  createProgress,
} from '@drover/protocol'
import { deepFreeze } from '@drover/test/kit/builders/deep-freeze.ts'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedHostFacts, convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { TEST_ARTIFACTS, buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { buildRequest } from '@drover/test/kit/builders/request.ts'
import { codeAndArgs } from '@drover/test/kit/code-and-args.ts'
import { describe, expect, it } from 'vitest'
import { planRound } from './plan-round.ts'

const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
const hosts = [
  buildHost({ name: 'one' }),
  buildHost({ name: 'two', ip: '10.0.0.12', labels: { role: 'worker' } }),
]
const bare = deepFreeze(buildPlannerInput({ hosts }).input)
const ready = deepFreeze(convergedPlannerInput(bare))
const request = (kind: Request['kind'], state: Request['state'] = 'open'): Request =>
  buildRequest(kind, {}, { state })

const actionsOf = (input: PlannerInput): readonly string[] =>
  planRound(input).actions.map(({ kind, host }) => `${kind} ${input.view.hosts[host]?.name ?? host}`)
const waits = (input: PlannerInput): readonly string[] =>
  planRound(input).waits.map((wait: Wait) => wait.key.replace(ONE, 'one').replace(TWO, 'two'))
const prepared = (name: 'one' | 'two'): Partial<HostFacts> => ({
  ...convergedHostFacts(bare, hostIdOf(name)),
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
  const { k3s: running } = convergedHostFacts(bare, hostIdOf(name))
  return { k3s: running === null ? null : { ...running, ...patch } }
}

describe('two bare hosts', () => {
  it("on bare hosts, the planner installs the k3s binary, then the config, and doesn't start k3s yet", () => {
    expect(actionsOf(bare)).toEqual(['binary.install one', 'binary.install two'])
    expect(
      actionsOf(withFacts(bare, { [TWO]: { binary: convergedHostFacts(bare, TWO).binary ?? null } })),
    ).toEqual(['binary.install one', 'k3s.config two'])
    expect(waits(bare)).toEqual(['claim@one', 'api-unstarted@one'])
    expect(planRound(bare).findings).toEqual([])
  })

  it('returns the same action keys for the same input', () => {
    expect(planRound(structuredClone(bare))).toEqual(planRound(bare))
  })

  it('explains why a binary of the right version is reinstalled', () => {
    const other = { sha256: 'e'.repeat(64), version: bare.spec.k3s.version }
    const action = planRound(withFacts(bare, { [ONE]: { binary: other } })).actions.find(({ key }) =>
      key.startsWith('binary.install'),
    )
    expect(action === undefined ? '' : codeAndArgs(action.why)).toBe(
      'why.binary-file host=one version=v1.36.2+k3s1',
    )
  })
  it('the planner waits, without starting k3s, for a server that has its config but no binary', () => {
    const input = withFacts(bare, { [ONE]: { ...prepared('one'), binary: null } })
    expect(actionsOf(input)).not.toContain('k3s.start one')
    expect(planRound(input).waits.map(({ reason }) => codeAndArgs(reason))).toContain(
      'wait.prepared host=one what=the k3s binary',
    )
  })

  it('starts the first server once it is prepared, and the agent once the API is up', () => {
    const input = withFacts(bare, { [ONE]: prepared('one'), [TWO]: prepared('two') })
    expect(actionsOf(input)).toEqual(['k3s.start one'])
    expect(planRound(input).actions[0]?.params).toEqual({
      role: 'server',
      cluster: 'home',
      incarnation: 1,
      initialises: true,
      datastore: 'sqlite',
    })
    expect(actionsOf(withFacts(input, { [ONE]: convergedHostFacts(bare, ONE) }, 'up'))).toEqual([
      'k3s.start two',
    ])
  })

  it("waits for a started server's API, then for its Node", () => {
    const started = withFacts(ready, { [ONE]: { ...convergedHostFacts(bare, ONE), node: 'notReady' } })
    expect(waits(withFacts(started, {}, 'down'))).toEqual(['api@one'])
    expect(waits(started)).toEqual(['node@one'])
    expect(
      waits(withFacts(ready, { [ONE]: k3s('one', { state: 'starting', current: false }) }, 'down')),
    ).toEqual(['api@one'])
  })

  it('restarts k3s when it has failed or stopped', () => {
    expect(actionsOf(withFacts(ready, { [ONE]: k3s('one', { state: 'failed' }) }, 'down'))).toEqual([
      'k3s.start one',
    ])
    expect(actionsOf(withFacts(ready, { [TWO]: k3s('two', { state: 'stopped' }) }))).toEqual([
      'k3s.start two',
    ])
  })

  it("waits for an agent that is still being prepared or isn't Ready", () => {
    expect(waits(withFacts(ready, { [TWO]: { ...prepared('two'), binary: null } }))).toEqual(['prepared@two'])
    expect(waits(withFacts(ready, { [TWO]: { node: 'notReady' } }))).toEqual(['node@two'])
  })

  it('plans nothing when the cluster matches the spec', () => {
    expect(planRound(ready)).toEqual({ actions: [], waits: [], findings: [] })
  })

  it("doesn't wait for a Node that a user cordoned", () => {
    expect(
      planRound(withFacts(ready, { [ONE]: { node: 'cordoned' }, [TWO]: { node: 'cordoned' } })).waits,
    ).toEqual([])
  })
})

describe('unreachable hosts', () => {
  const withStaleConnection = (input: PlannerInput, name: string, age: number): PlannerInput => {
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
    const input = withStaleConnection(bare, 'two', 0)
    expect(actionsOf(input)).toEqual(['binary.install one'])
    expect(waits(input)).toContain('offline@two')
  })

  it('waits for a host whose facts are stale or missing, and shows their age', () => {
    const old = planRound({ ...bare, now: 45_001 })
    expect(old.actions).toEqual([])
    expect(old.waits.map(({ reason }) => codeAndArgs(reason))).toContain('wait.stale host=one seconds=45')
    const host = bare.view.hosts[TWO]
    const input =
      host === undefined
        ? bare
        : {
            ...bare,
            view: { ...bare.view, hosts: { ...bare.view.hosts, [TWO]: { ...host, seenAt: null } } },
          }
    expect(actionsOf(input)).toEqual(['binary.install one'])
    expect(waits(input)).toContain('stale@two')
  })

  it('still plans with facts that are exactly 45 s old', () =>
    expect(planRound({ ...bare, now: 45_000 }).actions).toHaveLength(2))

  it('the planner skips a host with no known state, and plans nothing if it is the first server', () => {
    const { [TWO]: _two, ...rest } = bare.view.hosts
    expect(actionsOf({ ...bare, view: { ...bare.view, hosts: rest } })).toEqual(['binary.install one'])
    const { [ONE]: _one, ...withoutFirstServer } = ready.view.hosts
    expect(
      planRound({
        ...ready,
        requests: [request('kubeconfig')],
        view: { ...ready.view, hosts: withoutFirstServer },
      }),
    ).toMatchObject({ actions: [], waits: [] })
  })
})

describe('a spec change', () => {
  const spec = buildSpec({ options: { debug: true } })
  const changed = { ...ready, spec }

  it('writes the config only on the host that restarts next', () => {
    expect(actionsOf(changed)).toEqual(['k3s.config one'])
  })

  it('restarts the server before the agents, with the same action as its first start', () => {
    const text = (id: typeof ONE): Partial<HostFacts> => ({ config: convergedHostFacts(changed, id).config })
    const stale = withFacts(changed, {
      [ONE]: { ...text(ONE), ...k3s('one', { current: false }) },
      [TWO]: { ...text(TWO), ...k3s('two', { current: false }) },
    })
    expect(actionsOf(stale)).toEqual(['k3s.start one'])
    const first = planRound(withFacts(bare, { [ONE]: prepared('one'), [TWO]: prepared('two') })).actions[0]
    expect(planRound(stale).actions[0]?.key).toBe(first?.key)
    expect(actionsOf(withFacts(stale, { [ONE]: k3s('one', {}) }))).toEqual(['k3s.start two'])
  })

  it('reinstalls the binary or images when their hash differs', () => {
    const artifacts = {
      ...TEST_ARTIFACTS,
      amd64: { binary: 'c'.repeat(64), images: [{ name: 'x.tar', sha256: 'd'.repeat(64) }] },
    }
    const input = { ...ready, resolved: { ...ready.resolved, artifacts } }
    expect(actionsOf(input)).toEqual(['binary.install one', 'binary.install two'])
    expect(
      actionsOf(
        withFacts(input, { [ONE]: { binary: { version: spec.k3s.version, sha256: 'c'.repeat(64) } } }),
      ),
    ).toHaveLength(2)
  })

  it('restarts a failed server with corrected settings even though the API is down', () => {
    const stale = withFacts(ready, { [ONE]: k3s('one', { current: false, state: 'failed' }) }, 'down')
    expect(actionsOf(stale)).toEqual(['k3s.start one'])
  })

  it('reports a fatal finding and installs nothing for an architecture without a known hash', () => {
    const input = { ...bare, resolved: { ...bare.resolved, artifacts: {} } }
    expect(actionsOf(input)).toEqual([])
    expect(planRound(input).findings.map(({ said: message }) => formatMessage(message))).toEqual(
      Array.from({ length: 2 }, () => 'there is no SHA-256 on record for k3s v1.36.2+k3s1 on amd64'),
    )
  })
})

describe('orders in flight', () => {
  const [install] = planRound(bare).actions
  const open = (patch: Partial<InFlightOrder>): readonly InFlightOrder[] =>
    install === undefined ? [] : [{ ...install, endedAt: null, ...patch } as InFlightOrder]

  it("a sent step isn't resent: the planner waits for it to end and for the host's next report", () => {
    for (const endedAt of [null, 5]) {
      const input = { ...bare, open: open({ endedAt }) }
      expect(actionsOf(input)).toEqual(['binary.install two'])
      expect(planRound(input).waits.map(({ reason }) => codeAndArgs(reason))).toContain(
        'wait.order host=one kind=binary.install',
      )
    }
  })

  it('the planner waits for a step in flight even if its kind is unknown to this coordinator', () => {
    const input = {
      ...ready,
      open: open({ key: 'old.step@h-x#{}', kind: 'old.step' as never, params: {}, host: hostIdOf('gone') }),
    }
    expect(planRound(input).waits.map(({ reason }) => codeAndArgs(reason))).toEqual([
      `wait.order host=${hostIdOf('gone')} kind=old.step`,
    ])
  })

  it('the planner starts no other server change while a step that changes a server is in flight', () => {
    const stopped = withFacts(ready, { [ONE]: k3s('one', { state: 'failed' }) }, 'down')
    expect(
      actionsOf({
        ...stopped,
        open: open({ key: 'k3s.start@x#{}', kind: 'k3s.start', params: {}, class: 'disrupt', change: ONE }),
      }),
    ).toEqual([])
  })
})

describe('requests', () => {
  it('reads a kubeconfig from the first server once the API is up, once per request', () => {
    const input = { ...ready, requests: [request('kubeconfig')] }
    expect(actionsOf(input)).toEqual(['kubeconfig.read one'])
    expect(planRound(input).actions[0]?.params).toEqual({
      request: `req-${'a'.repeat(16)}`,
      server: 'https://10.0.0.11:6443',
      context: 'home',
    })
    expect(waits(withFacts(input, {}, 'down'))).toContain('api@one')
    const answered = {
      ...input.view.facts,
      answered: { value: createProgress([`req-${'a'.repeat(16)}`]), seenAt: 0 },
    }
    expect(actionsOf({ ...input, view: { ...input.view, facts: answered } })).toEqual([])
    expect(actionsOf({ ...ready, requests: [request('kubeconfig', 'withdrawn')] })).toEqual([])
  })

  it('cluster deletion uninstalls the agents, then the server, and ignores pending spec changes', () => {
    const input = {
      ...ready,
      requests: [request('delete-cluster')],
      spec: buildSpec({ options: { debug: true } }),
    }
    expect(actionsOf(input)).toEqual(['k3s.uninstall two'])
    const gone = {
      binary: null,
      images: {},
      config: null,
      claim: null,
      k3s: null,
      route: 'real',
      node: 'absent',
    } as const
    expect(actionsOf(withFacts(input, { [TWO]: gone }))).toEqual(['k3s.uninstall one'])
    const all = withFacts(input, { [ONE]: gone, [TWO]: gone })
    expect(planRound(all)).toEqual({ actions: [], waits: [], findings: [] })
    expect(actionsOf({ ...all, requests: [request('delete-cluster', 'done')] })).toEqual([])
    expect(actionsOf({ ...all, requests: [request('delete-cluster', 'withdrawn')] })).not.toEqual([])
  })

  it('cluster deletion skips a host that now belongs to another cluster', () => {
    const input = { ...ready, requests: [request('delete-cluster')] }
    const { claim } = convergedHostFacts(ready, TWO)
    const other = claim === null ? null : { ...claim, cluster: 'shop' as never }
    expect(actionsOf(withFacts(input, { [TWO]: { claim: other } }))).toEqual(['k3s.uninstall one'])
  })
})

describe('many agents', () => {
  const many = [
    hosts[0],
    ...Array.from({ length: 25 }, (_, index) =>
      buildHost({ name: `n${index}`, ip: `10.0.0.${20 + index}`, labels: { role: 'worker' } }),
    ),
  ]
  const input = buildPlannerInput({ hosts: many.flatMap((host) => (host === undefined ? [] : [host])) }).input

  it('restarts a tenth of the agents at a time', () => {
    const running = convergedPlannerInput(input)
    const stale = withFacts(
      running,
      Object.fromEntries(
        Object.keys(running.resolved.roles).map((id) => [
          id,
          id === ONE ? {} : k3s('two', { current: false }),
        ]),
      ),
    )
    expect(planRound(stale).actions).toHaveLength(3)
  })
})
