import { seededRandom } from '@drover/test/kit/builders/random.ts'
import { describe, expect, it } from 'vitest'
import {
  decideFailover,
  type FailoverAction,
  needsProbe,
  type NodeWatch,
  observeDone,
  observeLease,
  observeProbe,
} from './node-watch.ts'

const TIMING = { notReadySeconds: 3, evictSeconds: 23 }
const ROUND_MS = 2000
const PROBE_MS = 1800
const SECOND = 1000

/** `k3s-down` also stands for a busy CPU: the kernel answers, and the Lease is late. */
type Fault = { kind: 'off' | 'k3s-down' | 'cut-from-this-server' | 'moved'; from: number; until: number }
type ModelNode = { phaseMs: number; isBehindNat?: boolean; faults: Fault[] }
type Event = { node: string; action: FailoverAction; at: number }

const hasFault = (node: ModelNode, at: number, ...kinds: Fault['kind'][]) =>
  node.faults.some(({ kind, from, until }) => kinds.includes(kind) && from <= at && at < until)

const renewTimeOf = (node: ModelNode, now: number) => {
  let at = now - ((now - node.phaseMs) % 10_000)
  while (hasFault(node, at, 'off', 'k3s-down')) at -= 10_000
  return String(at)
}

/** A moved Node has a new address, at which this server has never reached it. */
const probeOf = (node: ModelNode, now: number) => {
  const isAnswered = node.isBehindNat !== true && !hasFault(node, now, 'off', 'cut-from-this-server', 'moved')
  const address = hasFault(node, now, 'moved') ? 'new' : 'old'
  return { address, isAnswered, startedAt: now, endedAt: now + (isAnswered ? 1 : PROBE_MS) }
}

const simulate = (nodes: Record<string, ModelNode>, endMs: number) => {
  const watches = new Map<string, NodeWatch>()
  const events: Event[] = []
  let probes = 0
  for (let now = 10_000; now < endMs; now += ROUND_MS) {
    for (const [name, node] of Object.entries(nodes)) {
      const lease = { renewTime: renewTimeOf(node, now), durationSeconds: 40 }
      const watch = observeLease(watches.get(name), lease, now)
      probes += Number(needsProbe(watch, now))
      watches.set(name, needsProbe(watch, now) ? observeProbe(watch, probeOf(node, now)) : watch)
    }
    for (const { node, action } of decideFailover(watches, TIMING, now)) {
      events.push({ node, action, at: now + PROBE_MS })
      watches.set(node, observeDone(watches.get(node) as NodeWatch, action))
    }
  }
  return { events, probes }
}

const working = (): ModelNode => ({ phaseMs: 0, faults: [] })
const withFault = (kind: Fault['kind'], seconds: number, rest: Partial<ModelNode> = {}): ModelNode => ({
  phaseMs: 0,
  faults: [{ kind, from: 60_000, until: 60_000 + seconds * SECOND }],
  ...rest,
})
const actionsFor = (node: ModelNode) =>
  simulate({ one: working(), two: working(), three: node }, 900_000).events.map(({ action }) => action)

describe('watching Nodes', () => {
  it('a dead host leaves its Services within 18 s and loses its pods within 40 s, whenever it dies', () => {
    for (let from = 60_000; from < 420_000; from += 700) {
      const three: ModelNode = { phaseMs: 300, faults: [{ kind: 'off', from, until: Infinity }] }
      const { events } = simulate({ one: working(), two: working(), three }, from + 120_000)
      expect(events.map(({ action }) => action)).toEqual(['mark-not-ready', 'evict'])
      expect((events[0]?.at ?? Infinity) - from).toBeLessThanOrEqual(18 * SECOND)
      expect((events[1]?.at ?? Infinity) - from).toBeLessThanOrEqual(40 * SECOND)
    }
  })

  it('nothing happens to a host whose k3s is down for ten minutes, or that only this server has lost', () => {
    expect(actionsFor(withFault('k3s-down', 600))).toEqual([])
    expect(actionsFor(withFault('cut-from-this-server', 600))).toEqual([])
  })

  it('a restart of k3s behind NAT, or at an address that never answered, is no silence', () => {
    expect(actionsFor(withFault('k3s-down', 600, { isBehindNat: true }))).toEqual([])
    const moved = withFault('k3s-down', 600)
    moved.faults.push({ kind: 'moved', from: 55_000, until: Infinity })
    expect(actionsFor(moved)).toEqual([])
  })

  it('a firewall that starts to drop the probes is noticed before k3s restarts', () => {
    const node = withFault('cut-from-this-server', 800)
    node.faults.push({ kind: 'k3s-down', from: 400_000, until: 600_000 })
    expect(actionsFor(node)).toEqual([])
  })

  it('a host that is paused for 15 s keeps its pods', () => {
    expect(actionsFor(withFault('off', 15))).toEqual(['mark-not-ready'])
  })

  it('a host that dies again after its return is noticed again', () => {
    const node = withFault('off', 100)
    node.faults.push({ kind: 'off', from: 180_000, until: Infinity })
    expect(actionsFor(node)).toEqual(['mark-not-ready', 'evict', 'mark-not-ready', 'evict'])
  })

  it('one of two hosts fails over, but two of three are left to Kubernetes', () => {
    const dead = withFault('off', 600)
    expect(simulate({ one: working(), two: dead }, 200_000).events).toHaveLength(2)
    expect(simulate({ one: working(), two: dead, three: dead }, 200_000).events).toEqual([])
  })

  it('a working Node is probed every five minutes, and a dead one no longer after its eviction', () => {
    expect(simulate({ one: working() }, 3_600_000).probes).toBe(12)
    const { probes } = simulate({ one: working(), two: withFault('off', 3600) }, 3_600_000)
    expect(probes).toBeLessThan(30)
  })

  it('in random histories, only a host that has been off for the whole time is acted on', () => {
    const random = seededRandom(73)
    let evictions = 0
    for (let run = 0; run < 300; run += 1) {
      const faults: Fault[] = []
      for (let from = 40_000; from < 900_000; from += 20_000 + random() * 60_000) {
        const until = from + random() * 60_000
        faults.push({ kind: random() < 0.5 ? 'off' : 'k3s-down', from, until })
        from = until
      }
      const three = { phaseMs: Math.floor(random() * 10_000), faults }
      for (const { node, action, at } of simulate({ one: working(), two: working(), three }, 900_000)
        .events) {
        const seconds = action === 'evict' ? TIMING.evictSeconds : TIMING.notReadySeconds
        const isCause = ({ kind, from, until }: Fault) =>
          kind === 'off' && from <= at - seconds * SECOND && at - PROBE_MS < until
        expect({ node, isOff: faults.some(isCause) }).toEqual({ node: 'three', isOff: true })
        evictions += Number(action === 'evict')
      }
    }
    expect(evictions).toBeGreaterThan(300)
  })
})
