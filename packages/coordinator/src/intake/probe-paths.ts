import { randomUUID } from 'node:crypto'
import { type ClusterSpec, DroverError, type HostId } from '@drover/protocol'
import type { Context } from '../context.ts'
import { type End, neededPorts, peersOf } from '../core/paths/choose-paths.ts'
import type { Probed } from '../core/paths/judge-paths.ts'
import { answersAt, type Listening, readPath, throughout } from '../core/paths/read-path.ts'
import { askHost } from './ask-host.ts'

/** Between whom, which of the paths between them, and for how many ms new ones are begun. */
export type ProbeAsked = {
  readonly spec: ClusterSpec
  readonly ends: readonly End[]
  readonly isWanted: (from: End, to: End) => boolean
  readonly withinMs: number
}

/** What was found, and what answered on each host that took part from beginning to end. */
export type ProbeResult = {
  readonly probed: readonly Probed[]
  readonly listening: ReadonlyMap<HostId, Listening>
}

type Probe = ProbeAsked & { readonly key: string }
type Heard = ProbeResult['listening']

/** In seconds: to say what answers, and to end a path that was begun in time. */
const LIMITS = { listen: 3, path: 9 } as const

/** A host that is away or late is left out. */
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

/** Has one host probe its peers; what comes of it is read once it is known what answered there to the end. */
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

/** Has hosts answer probes, probe each other, and stop answering. Each must know the messages. */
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
