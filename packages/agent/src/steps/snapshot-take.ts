import { type Datastore, DroverError, type Snapshot, unitFileOf } from '@drover/protocol'
import * as z from 'zod'
import { renderMeta } from '../core/snapshots/meta.ts'
import { MIB, tooLittleSpace } from '../core/space.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { AT, readInstalled } from '../host/read/k3s-marks.ts'
import { absolutePath } from '../host/path.ts'
import {
  metaFile,
  readCompleteSnapshot,
  readSnapshot,
  snapshotBytes,
  snapshotFile,
  snapshotFolder,
  snapshotNames,
  presentPrint,
} from '../host/read/snapshots.ts'
import { type Blocked, blocked, type Check, type StepContext, type StepModule } from './step.ts'
import { heldClaim } from './pieces/against-claim.ts'
import { takeEtcd } from './pieces/take-etcd.ts'
import { takeSqlite } from './pieces/take-sqlite.ts'
import type { Taken, Taker } from './pieces/taker.ts'

type Context = StepContext<'snapshot.take'>

const TAKERS: Readonly<Record<Datastore, Taker>> = { sqlite: takeSqlite, etcd: takeEtcd }
/** Disk space that must stay free after the snapshot. */
const RESERVE = 64 * MIB

const againstHost = async (host: HostReader, { params }: Context): Promise<Blocked | null> => {
  const claim = await heldClaim(host, params)
  if (typeof claim === 'string') return blocked('order.claim', claim)
  if (!(await host.files.has(absolutePath(unitFileOf('server')))))
    return blocked('snapshot.none', "this host isn't a server")
  const lacking = await TAKERS[params.datastore].lacks(host)
  return lacking === null ? null : blocked('snapshot.none', lacking)
}

/** The space of an incomplete snapshot of this name counts as free, because it is removed first. */
const againstSpace = async (host: HostReader, { params }: Context): Promise<Blocked | null> => {
  const need = (await TAKERS[params.datastore].bytes(host)) + RESERVE
  const free = (await host.files.freeBytes(AT.snapshots)) + (await snapshotBytes(host, params.name))
  const fault = tooLittleSpace(AT.snapshots, { free, need })
  return fault === null
    ? null
    : blocked('step.space', `${fault}: free some space, or delete snapshots (drover get snapshots)`)
}

const isOurs = (snapshot: Snapshot, { params }: Context, token: string): boolean =>
  snapshot.cluster === params.cluster &&
  snapshot.incarnation === params.incarnation &&
  snapshot.token === token

const check = async (host: HostReader, context: Context): Promise<Check> => {
  const { name } = context.params
  const there = await readCompleteSnapshot(host, name)
  if (there !== null) {
    const of = `snapshot ${name} of cluster ${there.cluster}, incarnation ${String(there.incarnation)}, already exists`
    return isOurs(there, context, await presentPrint(host))
      ? { is: 'satisfied', said: of }
      : blocked('snapshot.exists', of)
  }
  const against = (await againstHost(host, context)) ?? (await againstSpace(host, context))
  if (against !== null) return against
  return (await host.files.has(snapshotFolder(name)))
    ? { is: 'partial', said: 'it is incomplete' }
    : { is: 'needed', said: "it hasn't been taken yet" }
}

/** Removes directories without a meta.json, which a crash or power cut left behind. */
const removeTorn = async (host: HostWriter): Promise<void> => {
  for (const name of await snapshotNames(host)) {
    if (!(await host.files.has(metaFile(name)))) await host.files.removeTree(snapshotFolder(name))
  }
}

const VersionSchema = z.object({ gitVersion: z.string().max(64) })

const versionIn = (body: string): string | null => {
  try {
    return VersionSchema.parse(JSON.parse(body)).gitVersion
  } catch {
    return null
  }
}

/** The version of the k3s that is writing the datastore: from its API, or else the installed one. */
const runningVersion = async (host: HostReader): Promise<string> => {
  const answer = await host.kube.ask('/version')
  return (
    (answer?.status === 200 ? versionIn(answer.body) : null) ?? (await readInstalled(host))?.version ?? ''
  )
}

const metaOf = async (
  host: HostReader,
  { params }: Context,
  { objects, grade, etcd }: Taken,
): Promise<Snapshot> => {
  const { name, cluster, incarnation, datastore } = params
  const file = snapshotFile(params)
  return {
    name,
    cluster,
    incarnation,
    datastore,
    at: Date.now(),
    bytes: (await host.files.stat(file))?.bytes ?? 0,
    sha256: (await host.files.sha256(file)) ?? '',
    grade,
    objects,
    version: await runningVersion(host),
    token: await presentPrint(host),
    ...(etcd === undefined ? {} : { etcd }),
  }
}

const apply = async (host: HostWriter, context: Context): Promise<null> => {
  const { name, datastore } = context.params
  await host.files.remove(metaFile(name)) // An earlier snapshot of this name may have lost its data file.
  await removeTorn(host)
  await host.files.makeFolder(AT.snapshots, 0o700)
  await host.files.makeFolder(snapshotFolder(name), 0o700)
  const taken = await TAKERS[datastore].copy(host, snapshotFile(context.params), context.say)
  const meta = await metaOf(host, context, taken)
  await host.files.write(metaFile(name), renderMeta(meta), 0o600)
  return null
}

const verify: StepModule<'snapshot.take'>['verify'] = async (host, { params }) => {
  const snapshot = await readSnapshot(host, params.name)
  if (snapshot === null)
    throw new DroverError('snapshot.unknown', `${metaFile(params.name)} can't be read back`)
  if ((await host.files.sha256(snapshotFile(params))) === snapshot.sha256) return snapshot
  throw new DroverError('snapshot.damaged', `${snapshotFile(params)} isn't the file that was taken`)
}

const NotesSchema = z.strictObject({ folder: z.boolean() })

/**
 * Takes a snapshot of a server's datastore. A directory only counts as a snapshot once it has a meta.json,
 * which is written last.
 */
export const snapshotTake: StepModule<'snapshot.take'> = {
  kind: 'snapshot.take',
  check,
  note: async (host) => ({ folder: await host.files.has(AT.snapshots) }),
  apply,
  verify,
  undo: async (host, { params }, notes) => {
    await host.files.remove(metaFile(params.name))
    await host.files.removeTree(snapshotFolder(params.name))
    if (!NotesSchema.parse(notes).folder) await host.files.removeEmpty(AT.snapshots)
  },
}
