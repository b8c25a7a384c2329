import { reconcile } from '../../../packages/coordinator/src/loop/reconcile.ts'
import { call } from '../coordinator/call.ts'
import type { TestCoordinator } from '../coordinator/coordinator.ts'
import {
  enrolHost,
  makeScriptedHost,
  type ScriptedHost,
  type ScriptedNodes,
  work,
} from '../coordinator/scripted-host.ts'

const SERVERS = 3
const SECONDS = 200

/** A cluster of three scripted servers, with its Nodes once it is up. */
export type Made = {
  readonly name: string
  readonly hosts: readonly ScriptedHost[]
  readonly nodes: ScriptedNodes
}

const specOf = ({ name, hosts }: Made): string => `cluster: ${name}
k3s: { version: v1.36.2+k3s1, origin: file, sha256: { amd64: ${'a'.repeat(64)} } }
servers: { names: [${hosts.map((host) => host.name).join(', ')}] }
network: { node: 172.16.0.0/12 }
`

const hostsOf = (index: number): readonly ScriptedHost[] =>
  Array.from({ length: SERVERS }, (_, place) => {
    const number = index * SERVERS + place
    const ip = `172.16.${String(number >> 8)}.${String(number & 255)}`
    return makeScriptedHost({ name: `host-${String(number)}`, ip })
  })

const approve = async (coordinator: TestCoordinator, token: string, made: Made): Promise<void> => {
  const { json } = await call(coordinator, `POST /api/v1/clusters/${made.name}/forecast`, {
    token,
    body: { spec: specOf(made) },
  })
  const body = { hash: json['hash'] }
  const answer = await call(coordinator, `POST /api/v1/forecasts/${String(json['id'])}/approve`, {
    token,
    body,
  })
  if (answer.status !== 201) throw new Error(`${made.name}: ${answer.text}`)
}

/** Every second, reconciles each unfinished cluster and lets its hosts execute their orders. */
const carryOut = async (coordinator: TestCoordinator, all: readonly Made[]): Promise<void> => {
  const { context, clock } = coordinator
  const open = new Set(all)
  for (let second = 0; open.size > 0; second += 1) {
    if (second > SECONDS) throw new Error(`${String(open.size)} clusters did not come up`)
    clock.advance(1000)
    for (const made of open) {
      await context.turn(() => reconcile(context, made.name))
      for (const host of made.hosts) await work(coordinator, host, made.nodes)
      if (context.world.runs.get(made.name)?.state.kind === 'done') open.delete(made)
    }
  }
}

/** The number of clusters that are brought up concurrently. */
const AT_ONCE = 20

/** Creates the given number of clusters by running the real planner against scripted hosts. */
export const makeFleet = async (coordinator: TestCoordinator, clusters: number): Promise<readonly Made[]> => {
  const token = await coordinator.token('admin')
  const all = Array.from({ length: clusters }, (_, index) => ({
    name: `site-${String(index)}`,
    hosts: hostsOf(index),
    nodes: {},
  }))
  for (let from = 0; from < clusters; from += AT_ONCE) {
    const some = all.slice(from, from + AT_ONCE)
    for (const host of some.flatMap(({ hosts }) => hosts)) await enrolHost(coordinator, host)
    await Promise.all(some.map((made) => approve(coordinator, token, made)))
    await carryOut(coordinator, some)
  }
  return all
}
