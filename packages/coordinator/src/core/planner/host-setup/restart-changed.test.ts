import {
  type ClusterSpec,
  type HostFacts,
  type HostId,
  type InFlightOrder,
  type PlannerInput,
  STEPS,
} from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildRequest } from '@drover/test/kit/builders/request.ts'
import { plannedActions, plannedWaits } from '@drover/test/kit/builders/round-summary.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { buildPlan } from '../../reconciler/build-plan.ts'
import { hostNameOf } from '../cluster-state/names.ts'
import { planRound } from '../plan-round.ts'
import { restartOutdatedK3s } from './restart-changed.ts'
import { decideRound } from '../../reconciler/decide-round.ts'
import { startRun, transitionRun } from '../../run/run.ts'
import { actionKey } from '../actions/action.ts'

const OLD = 'v1.36.1+k3s1'
const NEW = 'v1.36.2+k3s1'
const SERVERS = ['one', 'two', 'three']
const AGENTS = Array.from({ length: 12 }, (_, at) => `w${String(at + 10)}`)
/** 26 December 2026 is a Saturday. */
const SATURDAY = Date.parse('2026-12-26T00:00Z')

type Patch = { readonly upgrade?: object; readonly now?: number; readonly servers?: readonly string[] }

const clusterOf = ({ upgrade, now = SATURDAY, servers = SERVERS }: Patch): PlannerInput => {
  const spec: ClusterSpec = buildSpec({
    k3s: { version: NEW },
    servers: { names: [...servers] },
    agents: { names: AGENTS },
    ...(upgrade === undefined ? {} : { upgrade }),
  })
  const hosts = [...servers, ...AGENTS].map((name, at) =>
    buildHost({ name, now, ip: `10.0.0.${String(11 + at)}` }),
  )
  return convergedPlannerInput(buildPlannerInput({ hosts, spec, now }).input)
}

const k3sOf = (input: PlannerInput, name: string, patch: object): Partial<HostFacts> => {
  const { k3s } = input.view.hosts[hostIdOf(name)]?.own ?? {}
  return k3s ? { k3s: { ...k3s, ...patch } } : {}
}

/** Builds a cluster in which every host has the new binary, but only the `upgraded` hosts run it. */
const upgrading = (patch: Patch, upgraded: readonly string[] = []): PlannerInput => {
  const input = clusterOf(patch)
  const name = 'before-v1.36.2-k3s1-1'
  const snapshots = { [name]: { cluster: 'home' } } as unknown as HostFacts['snapshots']
  const facts = [...(patch.servers ?? SERVERS), ...AGENTS].map((host): [HostId, Partial<HostFacts>] => [
    hostIdOf(host),
    {
      ...(upgraded.includes(host)
        ? { ...k3sOf(input, host, { runs: NEW }), kubelet: NEW }
        : { ...k3sOf(input, host, { runs: OLD, current: false }), kubelet: OLD }),
      ...(host === 'one' ? { snapshots } : {}),
    },
  ])
  return withFacts(input, Object.fromEntries(facts) as Record<HostId, Partial<HostFacts>>)
}

const ledBy = (input: PlannerInput, leader: string): PlannerInput => ({
  ...input,
  view: {
    ...input.view,
    facts: { ...input.view.facts, leader: { value: hostIdOf(leader), seenAt: input.now } },
  },
})

const starting = (input: PlannerInput, name: string): PlannerInput => {
  const action = planRound(input).actions.find(({ host }) => host === hostIdOf(name))
  if (action === undefined) throw new Error(`${name} is not started`)
  const order: InFlightOrder = { ...action, endedAt: null }
  return { ...input, open: [...input.open, order] }
}

const order = (input: PlannerInput): readonly string[] =>
  buildPlan(input).phases.flatMap(({ lines }) =>
    lines.flatMap(({ action: { kind, host } }) => (kind === 'k3s.start' ? [hostNameOf(input, host)] : [])),
  )

describe('k3s upgrade', () => {
  it('upgrades the etcd leader last among the servers, and agents after all servers', () => {
    expect(order(ledBy(upgrading({}), 'one')).slice(0, 4)).toEqual(['two', 'three', 'one', 'w10'])
    expect(order(upgrading({})).slice(0, 3)).toEqual(['one', 'two', 'three'])
  })

  it('an upgrade continues only once the previous host runs the new version and the API responds', () => {
    const input = upgrading({}, ['one'])
    expect(plannedActions(input)).toEqual(['k3s.start two'])
    const before = withFacts(input, { [hostIdOf('one')]: { kubelet: OLD } })
    expect([plannedActions(before), plannedWaits(before)]).toEqual([[], ['upgraded one']])
    const late = withFacts(input, { [hostIdOf('one')]: { node: 'notReady' } })
    expect([plannedActions(late), plannedWaits(late)]).toEqual([[], ['upgraded one']])
    expect(plannedWaits(withFacts(input, {}, 'down'))).toEqual(['api one'])
    expect(plannedActions(withFacts(upgrading({}), {}, 'down'))).toEqual(['k3s.start one'])
  })

  it('agents whose k3s has exited with its server still wait for their batch, unless they go back', () => {
    const exited = (upgraded: readonly string[], runs: string): PlannerInput => {
      const input = upgrading({}, upgraded)
      const facts = AGENTS.map((name) => [hostIdOf(name), k3sOf(input, name, { state: 'starting', runs })])
      return withFacts(input, Object.fromEntries(facts) as Record<HostId, Partial<HostFacts>>)
    }
    expect(plannedActions(exited(SERVERS, OLD))).toEqual(['k3s.start w10', 'k3s.start w11'])
    const late = withFacts(exited(SERVERS, OLD), { [hostIdOf('three')]: { kubelet: OLD } })
    expect([plannedActions(late), plannedWaits(late)]).toEqual([[], ['upgraded three']])
    expect(order(exited(['one'], OLD))).toEqual(['two', 'three', ...AGENTS])
    expect(plannedActions(exited(SERVERS, 'v1.36.3+k3s1'))).toHaveLength(AGENTS.length)
  })

  it.each([[['shop/web-1 (CrashLoopBackOff)']], [null]])(
    'an upgrade pauses while an upgraded host reports its unrecovered pods as %j',
    (latePods) => {
      const late = { [hostIdOf('one')]: { latePods } }
      const input = withFacts(upgrading({}, ['one', 'two']), late)
      expect([plannedActions(input), plannedWaits(input)]).toEqual([[], ['pods one']])
      expect(order(input)[0]).toBe('three')
      // Once all hosts are upgraded, unhealthy pods no longer block changes that might fix them.
      expect(plannedWaits(withFacts(upgrading({}, [...SERVERS, ...AGENTS]), late))).toEqual([])
    },
  )

  it('only the run that restarted a server waits for the packaged Deployment that it reports as late', () => {
    const input = withFacts(upgrading({}, [...SERVERS, ...AGENTS]), {
      [hostIdOf('one')]: { latePods: ['Deployment kube-system/coredns (2/3 available)'] },
    })
    const plan = buildPlan(input)
    const waitsAfterStarting = (name: string) => {
      const key = actionKey('k3s.start', hostIdOf(name), {})
      const run = transitionRun(startRun('R', 'P'), { kind: 'sent', keys: [key] })
      return decideRound(input, run, plan).round.waits.map(({ kind }) => kind)
    }
    expect([waitsAfterStarting('one'), waitsAfterStarting('w10')]).toEqual([['pods'], []])
    expect(plannedWaits(input)).toEqual([])
  })

  it('an upgrade waits for a non-voting server, but not for one whose etcd is merely out of space', () => {
    const beside = (etcd: 'full' | 'unhealthy'): PlannerInput =>
      withFacts(upgrading({}), Object.fromEntries(SERVERS.map((name) => [hostIdOf(name), { etcd }])))
    expect(plannedActions(beside('full'))).toEqual(['k3s.start one'])
    const one = withFacts(beside('full'), {
      [hostIdOf('two')]: { etcd: 'unhealthy', ...k3sOf(upgrading({}), 'two', { current: true }) },
    })
    expect([plannedActions(one), plannedWaits(one)]).toEqual([[], ['member two', 'quorum one']])
  })

  it("an upgrade waits instead of restarting a server while two servers' reports are late", () => {
    const input = upgrading({})
    const late = [hostIdOf('two'), hostIdOf('three')].map((id) => [
      id,
      { ...input.view.hosts[id], seenAt: input.now - 6_000 },
    ])
    const hosts = { ...input.view.hosts, ...Object.fromEntries(late) } as PlannerInput['view']['hosts']
    const paced = { ...input, isPaced: true as const, view: { ...input.view, hosts } }
    expect([plannedActions(paced), plannedWaits(paced)]).toEqual([[], ['stale two', 'stale three']])
  })

  it('an upgrade finishes only when the last Node reports the new version', () => {
    const all = upgrading({}, [...SERVERS, ...AGENTS])
    expect([plannedActions(all), plannedWaits(all)]).toEqual([[], []])
    expect(plannedWaits(withFacts(all, { [hostIdOf('w10')]: { kubelet: OLD } }))).toEqual(['upgraded w10'])
  })

  it.each([
    ['server', 'two', ['one']],
    ['agent', 'three', ['one', 'two']],
  ] as const)(
    'upgrades no other %s while %s is still starting, even if it votes again',
    (_next, name, before) => {
      const begun = starting(upgrading({}, before), name)
      const own = { ...k3sOf(begun, name, { state: 'starting', runs: NEW, current: true }), kubelet: NEW }
      const input = withFacts(begun, { [hostIdOf(name)]: own })
      expect(plannedActions(input)).toEqual([])
      expect(plannedWaits(input)).toContain(`order ${name}`)
    },
  )
})

describe('certificate rotation', () => {
  const renewing = (renewed: readonly string[]): PlannerInput => {
    const input = clusterOf({})
    const hosts = [...SERVERS, ...AGENTS].map((host): [HostId, Partial<HostFacts>] => [
      hostIdOf(host),
      k3sOf(input, host, { certificates: renewed.includes(host) ? 1 : 0 }),
    ])
    const snapshots = { 'before-certificates-1-1': { cluster: 'home' } } as unknown as HostFacts['snapshots']
    const rotated = { ...input, resolved: { ...input.resolved, rotated: { certificates: 1 } } }
    const facts = Object.fromEntries(hosts) as Record<HostId, Partial<HostFacts>>
    const one = hostIdOf('one')
    return withFacts(rotated, { ...facts, [one]: { ...facts[one], snapshots } })
  }

  it('restarts no second server while the first is restarting, even if it still votes', () => {
    const before = renewing([])
    expect(plannedActions(before)).toEqual(['k3s.start one'])
    expect(plannedActions(starting(before, 'one'))).toEqual([])
    expect(plannedActions(renewing(['one']))).toEqual(['k3s.start two'])
    const begun = starting(renewing(['one']), 'two')
    expect(
      plannedActions(withFacts(begun, { [hostIdOf('two')]: k3sOf(begun, 'two', { certificates: 1 }) })),
    ).toEqual([])
  })

  it('certificate rotation restarts no agent until every server has finished restarting', () => {
    const input = renewing(['one', 'two'])
    const crashed = k3sOf(input, 'three', { state: 'starting' })
    expect(plannedActions(withFacts(input, { [hostIdOf('three')]: crashed }))).toEqual([])
    expect(plannedActions(renewing(SERVERS))).toEqual(['k3s.start w10', 'k3s.start w11'])
  })

  it('keeps the restart pending for an agent that went offline while starting', () => {
    const id = hostIdOf('w10')
    const others = renewing([...SERVERS, ...AGENTS.slice(1)])
    const { view, now } = withFacts(others, { [id]: k3sOf(others, 'w10', { state: 'starting' }) })
    const host = view.hosts[id]
    if (host === undefined) throw new Error('w10 is not in the view')
    const online = { value: false, seenAt: now - 61_000 }
    const gone = { ...others, view: { ...view, hosts: { ...view.hosts, [id]: { ...host, online } } } }
    expect(planRound(gone).waits.map(({ key }) => key)).toEqual([`away@${id}`])
  })
})

describe('agent batches', () => {
  it('restarts a tenth of the agents at a time by default', () => {
    expect(plannedActions(upgrading({}, SERVERS))).toEqual(['k3s.start w10', 'k3s.start w11'])
  })

  it('with upgrade.batch, one agent restarts first, then the rest in batches of that size', () => {
    const upgrade = { batch: 3 }
    const first = upgrading({ upgrade }, SERVERS)
    expect(plannedActions(first)).toEqual(['k3s.start w10'])
    const begun = withFacts(starting(first, 'w10'), {
      [hostIdOf('w10')]: k3sOf(first, 'w10', { state: 'starting', runs: NEW, current: true }),
    })
    expect(plannedActions(begun)).toEqual([])
    const next = upgrading({ upgrade }, [...SERVERS, 'w10'])
    expect(plannedActions(next)).toEqual(['k3s.start w11', 'k3s.start w12', 'k3s.start w13'])
    expect(plannedActions(starting(next, 'w12'))).toEqual(['k3s.start w11', 'k3s.start w13'])
    expect(plannedActions(upgrading({ upgrade: { batch: '50%' } }, [...SERVERS, 'w10']))).toHaveLength(6)
  })
})

describe('maintenance window', () => {
  const upgrade = { window: 'Sat 02:00-05:00' }
  const early = upgrading({ upgrade })

  it('a closed upgrade window delays restarts and the snapshot, and the wait says when it opens', () => {
    const bare = withFacts(early, { [hostIdOf('one')]: { snapshots: {} } })
    expect(plannedActions(bare)).toEqual([])
    expect(planRound(bare).waits).toMatchObject([
      { endsWhen: { args: { opens: '2026-12-26 at 02:00' } }, limit: 2 * 3_600_000 },
    ])
    const open = upgrading({ upgrade, now: SATURDAY + 3 * 3_600_000 })
    expect([plannedActions(open), plannedWaits(open)]).toEqual([['k3s.start one'], []])
  })

  it('the plan lists the restarts that will follow once the upgrade window opens', () => {
    expect(order(early)).toHaveLength(15)
    expect(buildPlan(early).findings.map(({ said: message }) => message.code)).toEqual(['finding.way-back'])
  })

  it("a closed upgrade window doesn't delay starting a failed k3s or applying changed settings", () => {
    const down = withFacts(early, { [hostIdOf('two')]: k3sOf(early, 'two', { state: 'failed' }) })
    expect(plannedActions(down)).toEqual(['k3s.start two'])
    const same = upgrading({ upgrade }, [...SERVERS, ...AGENTS])
    const changed = withFacts(same, { [hostIdOf('two')]: k3sOf(same, 'two', { current: false }) })
    expect(plannedActions(changed)).toEqual(['k3s.start two'])
  })
})

describe('draining during an upgrade', () => {
  const upgrade = { drain: true }
  const servers = ['one']
  const input = upgrading({ upgrade, servers })
  const cordoned = (by: 'drover' | 'person'): Partial<HostFacts> => ({
    node: 'cordoned',
    drained: by === 'drover',
  })

  it('drains, restarts and uncordons each host before the next', () => {
    const steps = buildPlan(input).phases.flatMap(({ lines }) =>
      lines.map(({ action: { kind, host, change } }) => `${kind} ${hostNameOf(input, change ?? host)}`),
    )
    expect(steps.slice(0, 6)).toEqual([
      'node.drain one',
      'k3s.start one',
      'node.uncordon one',
      'node.drain w10',
      'k3s.start w10',
      'node.uncordon one',
    ])
    expect(buildPlan(input).findings.filter(({ level }) => level !== 'note')).toEqual([])
  })

  it('skips the drain if a user cordoned the host or no other host can take its pods', () => {
    expect(plannedActions(input)).toEqual(['node.drain one'])
    expect(plannedActions(withFacts(input, { [hostIdOf('one')]: cordoned('person') }))).toEqual([
      'k3s.start one',
    ])
    const alone = Object.fromEntries(AGENTS.map((name) => [hostIdOf(name), cordoned('person')]))
    expect(plannedActions(withFacts(input, alone))).toEqual(['k3s.start one'])
  })

  it('a drained host is restarted even after the upgrade window has closed', () => {
    const late = upgrading({ upgrade: { drain: true, window: 'Sat 02:00-05:00' }, servers })
    expect(plannedActions(late)).toEqual([])
    expect(plannedActions(withFacts(late, { [hostIdOf('one')]: cordoned('drover') }))).toEqual([
      'k3s.start one',
    ])
  })

  it('a host that Drover drained is uncordoned as soon as no plan is being executed', () => {
    const drained = withFacts(input, { [hostIdOf('one')]: cordoned('drover') })
    expect(plannedActions({ ...drained, isIdle: true })).toContain('node.uncordon one')
    const byPerson = withFacts(input, { [hostIdOf('one')]: cordoned('person') })
    expect(plannedActions({ ...byPerson, isIdle: true })).not.toContain('node.uncordon one')
    expect(plannedWaits({ ...withFacts(drained, {}, 'down'), isIdle: true })).toContain('api one')
  })

  it('drains one host at a time, even when several restart together', () => {
    const two = upgrading({ upgrade: { drain: true, batch: 3 }, servers }, ['one', 'w10'])
    expect(plannedActions(two)).toEqual(['node.drain one for w11'])
    const next = withFacts(two, { [hostIdOf('w11')]: cordoned('drover') })
    expect(plannedActions(next)).toEqual(['k3s.start w11', 'node.drain one for w12'])
  })
})

it('after a restore, a stopped agent with a new version starts only once the claims have their volumes', () => {
  const upgraded = upgrading({}, SERVERS)
  const input = withFacts(upgraded, { [hostIdOf('w10')]: k3sOf(upgraded, 'w10', { state: 'stopped' }) })
  const restore = { snapshot: 'first', sha256: 'c'.repeat(64) }
  const startsWith = (bindings: unknown): boolean =>
    restartOutdatedK3s.decide({
      ...input,
      requests: [buildRequest('restore', { ...restore, bindings } as typeof restore)],
    }).kind === 'act'
  expect(startsWith([])).toBe(true)
  expect(startsWith(STEPS['volume.rebind'].example.bindings)).toBe(false)
})
