import { type Datastore, DroverError, type Snapshot } from '@drover/protocol'
import * as z from 'zod'
import { renderSnapshotMeta } from '../../core/snapshots/meta.ts'
import { describeSpaceShortage, MIB } from '../../core/disk-space.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { HOST_PATHS, readK3sInstallRecord, unitFileOf } from '../../host/read/k3s-markers.ts'
import {
  currentTokenFingerprint,
  readCompleteSnapshot,
  readSnapshot,
  snapshotBytes,
  snapshotFile,
  snapshotFolder,
  snapshotMetaFile,
  snapshotNames,
} from '../../host/read/snapshots.ts'
import { parseJsonAs } from '../../core/json.ts'
import {
  blocked,
  type BlockedCheck,
  type StepCheckResult,
  type StepContext,
  type StepModule,
} from '../shared/step.ts'
import {
  etcdSnapshotter,
  removeSnapshot,
  type SnapshotDetails,
  type Snapshotter,
  sqliteSnapshotter,
} from './snapshots.ts'
import { checkExpectedClaim } from '../preconditions/claim.ts'

type Context = StepContext<'snapshot.take'>

const SNAPSHOTTERS: Readonly<Record<Datastore, Snapshotter>> = {
  sqlite: sqliteSnapshotter,
  etcd: etcdSnapshotter,
}
/** Disk space that must stay free after the snapshot. */
const RESERVE_BYTES = 64 * MIB

const checkHost = async (host: HostReader, { params }: Context): Promise<BlockedCheck | null> => {
  const mismatch = await checkExpectedClaim(host, params)
  if (mismatch !== null) return mismatch
  if (!(await host.files.has(unitFileOf('server'))))
    return blocked('snapshot.none', "this host isn't a server")
  const lacking = await SNAPSHOTTERS[params.datastore].unavailableReason(host)
  return lacking === null ? null : blocked('snapshot.none', lacking)
}

/** The space of an incomplete snapshot of this name counts as free, because it is removed first. */
const checkSpace = async (host: HostReader, { params }: Context): Promise<BlockedCheck | null> => {
  const need = (await SNAPSHOTTERS[params.datastore].bytes(host)) + RESERVE_BYTES
  const free = (await host.files.freeBytes(HOST_PATHS.snapshots)) + (await snapshotBytes(host, params.name))
  const fault = describeSpaceShortage(HOST_PATHS.snapshots, { free, need })
  return fault === null
    ? null
    : blocked('step.space', `${fault}: free some space, or delete snapshots (drover get snapshots)`)
}

const isOurs = (snapshot: Snapshot, { params }: Context, token: string): boolean =>
  snapshot.cluster === params.cluster &&
  snapshot.incarnation === params.incarnation &&
  snapshot.token === token

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const { name } = context.params
  const existing = await readCompleteSnapshot(host, name)
  if (existing !== null) {
    const existsMessage = `snapshot ${name} of cluster ${existing.cluster} (generation ${String(existing.incarnation)}) already exists`
    return isOurs(existing, context, await currentTokenFingerprint(host))
      ? { is: 'satisfied', message: existsMessage }
      : blocked('snapshot.exists', existsMessage)
  }
  const blocker = (await checkHost(host, context)) ?? (await checkSpace(host, context))
  if (blocker !== null) return blocker
  return (await host.files.has(snapshotFolder(name)))
    ? { is: 'partial', message: 'it is incomplete' }
    : { is: 'needed', message: "it hasn't been taken yet" }
}

/** Removes directories without a meta.json, which a crash or power cut left behind. */
const removeIncomplete = async (host: HostWriter): Promise<void> => {
  for (const name of await snapshotNames(host)) {
    if (!(await host.files.has(snapshotMetaFile(name)))) await host.files.removeTree(snapshotFolder(name))
  }
}

const VersionSchema = z.object({ gitVersion: z.string().max(64) })

const versionIn = (body: string): string | null => parseJsonAs(VersionSchema, body)?.gitVersion ?? null

/** The version of the k3s that is writing the datastore: from its API, or else the installed one. */
const runningVersion = async (host: HostReader): Promise<string> => {
  const response = await host.kube.getAsAdmin('/version')
  return (
    (response?.status === 200 ? versionIn(response.body) : null) ??
    (await readK3sInstallRecord(host))?.version ??
    ''
  )
}

const metaOf = async (
  host: HostReader,
  { params }: Context,
  { objects, grade, etcd }: SnapshotDetails,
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
    token: await currentTokenFingerprint(host),
    ...(etcd === undefined ? {} : { etcd }),
  }
}

const apply = async (host: HostWriter, context: Context): Promise<null> => {
  const { name, datastore } = context.params
  await host.files.remove(snapshotMetaFile(name)) // Remove incomplete snapshots, including an earlier one of this name that lost its data file.
  await removeIncomplete(host)
  await host.files.makeFolder(HOST_PATHS.snapshots, 0o700)
  await host.files.makeFolder(snapshotFolder(name), 0o700)
  const taken = await SNAPSHOTTERS[datastore].copy(host, snapshotFile(context.params), context.reportProgress)
  const meta = await metaOf(host, context, taken)
  await host.files.write(snapshotMetaFile(name), renderSnapshotMeta(meta), 0o600)
  return null
}

const verify: StepModule<'snapshot.take'>['verify'] = async (host, { params }) => {
  const snapshot = await readSnapshot(host, params.name)
  if (snapshot === null)
    throw new DroverError('snapshot.unknown', `${snapshotMetaFile(params.name)} can't be read back`)
  if ((await host.files.sha256(snapshotFile(params))) === snapshot.sha256) return snapshot
  throw new DroverError('snapshot.damaged', `${snapshotFile(params)} isn't the file that was taken`)
}

const NotesSchema = z.strictObject({ folder: z.boolean() })

/**
 * Takes a snapshot of a server's datastore. A directory only counts as a snapshot once it has a meta.json,
 * which is written last.
 */
export const snapshotTakeStep: StepModule<'snapshot.take'> = {
  check,
  note: async (host) => ({ folder: await host.files.has(HOST_PATHS.snapshots) }),
  apply,
  verify,
  undo: async (host, { params }, notes) => {
    await removeSnapshot(host, params.name)
    if (!NotesSchema.parse(notes).folder) await host.files.removeEmpty(HOST_PATHS.snapshots)
  },
}
