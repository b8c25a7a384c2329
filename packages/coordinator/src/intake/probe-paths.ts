import { randomUUID } from 'node:crypto'
import { type ClusterSpec, DroverError, type HostId } from '@drover/protocol'
import type { Context } from '../context.ts'
import { type End, neededPorts, peersOf } from '../core/paths/choose-paths.ts'
import type { Probed } from '../core/paths/judge-paths.ts'
import { answersAt, type Listening, readPath, throughout } from '../core/paths/read-path.ts'
import { askHost } from './ask-host.ts'

/** The hosts to probe between, a filter for the paths, and how long hosts may keep starting new probes. */
export type ProbeAsked = {
  readonly spec: ClusterSpec
  readonly ends: readonly End[]
  readonly isWanted: (from: End, to: End) => boolean
  readonly withinMs: number
}

/** The probed paths, and what was listening on each host that took part throughout. */
export type ProbeResult = {
  readonly probed: readonly Probed[]
  readonly listening: ReadonlyMap<HostId, Listening>
}

type Probe = ProbeAsked & { readonly key: string }
type Heard = ProbeResult['listening']

/** Time for a host to report what is listening, and to finish a probe that started within the window. */
const LIMITS = { listen: 3, path: 9 } as const

/** An offline or slow host is left out of the result. */
const orNone = (error: unknown): readonly never[] => {
  if (error instanceof DroverError) return []
  throw error
}

const listen = async (context: Context, { spec, ends, key }: Probe, forMs: number): Promise<Heard> => {
  const told = ends.map(async (end) => {
    const ports = neededPorts(spec, 'server', end.role).map(({ proto, port }) => ({ proto, port }))
    const body = { key, ip: end.ip, ports, pods: spec.network.pods, forMs }
    return askHost(context, end, {
      t: 'paths.listen',
      body,
      take: (answer) => [[end.id, answer] as const],
      limitS: LIMITS.listen,
    }).catch(orNone)
  })
  return new Map((await Promise.all(told)).flat())
}

/**
 * Has one host probe its peers. Returns a function that builds the results once it is known which ports
 * listened throughout.
 */
const probeFrom = async (
  context: Context,
  { spec, key, withinMs, heard }: Probe & { readonly heard: Heard },
  { from, peers }: { readonly from: End; readonly peers: readonly End[] },
): Promise<(lasted: Heard) => readonly Probed[]> => {
  const ways = peers.flatMap((to) => {
    const far = heard.get(to.id)
    if (far === undefined) return []
    const ports = neededPorts(spec, from.role, to.role).filter(
      (one) => one.proto === 'tcp' || answersAt(far, one),
    )
    return [{ to, far, ports }]
  })
  const to = ways.map(({ to: { id, ip }, far: { overlay, pod }, ports }) => ({
    host: id,
    ip,
    ports: ports.map(({ proto, port }) => ({ proto, port })),
    overlay,
    pod,
  }))
  const told = await askHost(context, from, {
    t: 'paths.probe',
    body: { key, from: from.ip, fromOverlay: heard.get(from.id)?.overlay?.ip ?? null, withinMs, to },
    take: ({ paths }) => paths,
    limitS: withinMs / 1000 + LIMITS.path,
  }).catch(orNone)
  return (lasted) =>
    ways.flatMap(({ to: end, ports }) => {
      const [path, far] = [told.find(({ host }) => host === end.id), lasted.get(end.id)]
      if (path === undefined || far === undefined || !lasted.has(from.id)) return []
      return [{ from, to: end, path: { from: from.name, to: end.name, ...readPath(path, ports, far) } }]
    })
}

/**
 * Has the hosts start listening, probe each other and stop listening. Every host must support the probe
 * messages.
 */
export const probePaths = async (context: Context, asked: ProbeAsked): Promise<ProbeResult> => {
  const probe = { ...asked, key: randomUUID() }
  const heard = await listen(context, probe, asked.withinMs + (LIMITS.path + 2 * LIMITS.listen) * 1000)
  const ends = asked.ends.filter(({ id }) => heard.has(id))
  const found = await Promise.all(
    ends.map((from, at) =>
      probeFrom(
        context,
        { ...probe, heard },
        { from, peers: peersOf(ends, at).filter((to) => asked.isWanted(from, to)) },
      ),
    ),
  )
  const after = await listen(context, { ...probe, ends }, 0)
  const listening = new Map([...after].map(([id, last]) => [id, throughout(heard.get(id) ?? last, last)]))
  return { probed: found.flatMap((read) => read(listening)), listening }
}
