import {
  compareVersions,
  type Datastore,
  DroverError,
  type Snapshot,
  unitFileOf,
  unitOf,
} from '@drover/protocol'
import { MIB, tooLittleSpace } from '../core/space.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { AT, readInstalled } from '../host/read/k3s-marks.ts'
import { type AbsolutePath, absolutePath } from '../host/path.ts'
import { isStopped } from '../host/units.ts'
import { DATASTORE, K3S_SERVER } from '../host/read/datastore.ts'
import { dataAside } from '../host/read/asides.ts'
import { readSnapshot, snapshotFile, presentPrint } from '../host/read/snapshots.ts'
import { earlierClaim, heldClaim } from './pieces/against-claim.ts'
import { takeDataBack } from './pieces/bootstrap-files.ts'
import { endReset, hasReset, putEtcdBack } from './pieces/put-etcd-back.ts'
import { isUntouched, putSqliteBack, stagingOf } from './pieces/put-sqlite-back.ts'
import { type Blocked, blocked, type Check, type StepContext, type StepModule } from './step.ts'
import { readStood, standAgain, StoodSchema, stopServer, writeClaim } from './pieces/stop-server.ts'

type Context = StepContext<'k3s.restore'>

/** etcd preallocates its write-ahead log: two files of 64 MB. */
const RESERVE: Readonly<Record<Datastore, number>> = { sqlite: 64 * MIB, etcd: 192 * MIB }
const UNIT = unitOf('server')

/** The directory that keeps the data from before the restore. */
const asideOf = ({ params }: Context): AbsolutePath => dataAside(params.incarnation)

/** The claim is written last, so if it already has the new incarnation, the snapshot is in place. */
const againstClaim = async (host: HostReader, context: Context): Promise<Check | null> => {
  const { params, order } = context
  const claim = await earlierClaim(host, params)
  if (typeof claim === 'string') return blocked('order.claim', claim)
  if (params.seed !== order.audience) return blocked('k3s.seed', `the first server is ${params.seed}`)
  if (claim.incarnation === params.incarnation)
    return {
      is: (await hasReset(host, context)) ? 'partial' : 'satisfied',
      said: `this host is on incarnation ${String(claim.incarnation)}`,
    }
  const isServer = await host.files.has(absolutePath(unitFileOf('server')))
  return isServer ? null : blocked('snapshot.none', "this host isn't a server")
}

const orNone = (text: string): string => (text === '' ? 'none' : text)

/** A snapshot of unknown version can't be compared, so any installed k3s may read it. */
const isNewer = (taken: string, have: string): boolean =>
  have === '' || (/^v\d/.test(taken) && compareVersions(taken, have) > 0)

/** Returns why the installed k3s can't start from the snapshot, or null. */
const againstK3s = async (
  host: HostReader,
  { params }: Context,
  snapshot: Snapshot,
): Promise<Blocked | null> => {
  const { name } = snapshot
  if (snapshot.cluster !== params.cluster)
    return blocked('snapshot.cluster', `snapshot ${name} belongs to cluster ${snapshot.cluster}`)
  const token = await presentPrint(host)
  if (snapshot.token !== token)
    return blocked(
      'snapshot.token',
      `snapshot ${name} needs token ${snapshot.token}, but this host has ${orNone(token)}`,
    )
  const have = (await readInstalled(host))?.version ?? ''
  return isNewer(snapshot.version, have)
    ? blocked(
        'snapshot.version',
        `snapshot ${name} was taken by k3s ${snapshot.version}, but this host has ${orNone(have)}`,
      )
    : null
}

const againstFile = async (
  host: HostReader,
  { params }: Context,
  snapshot: Snapshot,
): Promise<Blocked | null> => {
  const { name, sha256, datastore } = snapshot
  if (datastore !== params.datastore)
    return blocked(
      'snapshot.datastore',
      `snapshot ${name} has ${datastore} data, but the cluster is on ${params.datastore}`,
    )
  if (sha256 !== params.sha256)
    return blocked('snapshot.damaged', `snapshot ${name} isn't the one that was asked for`)
  const found = await host.files.sha256(snapshotFile(snapshot))
  return found === sha256
    ? null
    : blocked(
        'snapshot.damaged',
        `${snapshotFile(snapshot)} isn't the file that was taken: its SHA-256 is ${orNone(found ?? '')}`,
      )
}

const against = async (host: HostReader, context: Context): Promise<Blocked | null> => {
  const { snapshot: name } = context.params
  const snapshot = await readSnapshot(host, name)
  if (snapshot === null) return blocked('snapshot.unknown', `this host has no complete snapshot ${name}`)
  const fault = (await againstK3s(host, context, snapshot)) ?? (await againstFile(host, context, snapshot))
  if (fault !== null || (await isBegun(host, context))) return fault
  const space = tooLittleSpace(K3S_SERVER, {
    free: await host.files.freeBytes(DATASTORE.folder),
    need: snapshot.bytes + RESERVE[snapshot.datastore],
  })
  return space === null ? null : blocked('step.space', space)
}

const isBegun = async (host: HostReader, context: Context): Promise<boolean> =>
  (await host.files.has(asideOf(context))) || (await host.files.has(stagingOf(context)))

const check = async (host: HostReader, context: Context): Promise<Check> => {
  const found = (await againstClaim(host, context)) ?? (await against(host, context))
  if (found !== null) return found
  return (await isBegun(host, context))
    ? { is: 'partial', said: 'it was started but not finished' }
    : { is: 'needed', said: 'the snapshot is complete and fits' }
}

/** A claim with the new incarnation means that the restored data is in place. */
const isPromised = async (host: HostReader, { params }: Context): Promise<boolean> =>
  typeof (await heldClaim(host, params)) !== 'string'

const apply = async (host: HostWriter, context: Context): Promise<null> => {
  const { cluster, incarnation, seed, datastore } = context.params
  if (!(await isPromised(host, context))) {
    if (datastore === 'etcd') await putEtcdBack(host, context)
    else await putSqliteBack(host, context)
    // The restored data is from a cluster that has run, so it must not be mistaken for an interrupted first
    // start.
    if (!(await host.files.has(AT.wasActive))) await host.files.write(AT.wasActive, '', 0o644)
    await writeClaim(host, { cluster, incarnation, seed })
  }
  await endReset(host, context)
  return null
}

const verify: StepModule<'k3s.restore'>['verify'] = async (host, context) => {
  const { params } = context
  if (!(await isPromised(host, context)))
    throw new DroverError('order.claim', "this host isn't recorded for the new incarnation")
  const isUnused =
    params.datastore === 'sqlite' && isStopped(await host.units.state(UNIT)) && (await isUntouched(host))
  if (isUnused && (await host.files.sha256(DATASTORE.sqlite)) !== params.sha256)
    throw new DroverError('snapshot.damaged', `${DATASTORE.sqlite} isn't the snapshot`)
  return { objects: (await readSnapshot(host, params.snapshot))?.objects ?? 0, aside: asideOf(context) }
}

const putBackData = async (host: HostWriter, context: Context, hadData: boolean): Promise<void> => {
  await endReset(host, context)
  if (await host.files.has(asideOf(context))) {
    await stopServer(host)
    await host.files.removeTree(DATASTORE.folder)
    await takeDataBack(host, asideOf(context))
  } else if (!hadData) await host.files.removeTree(DATASTORE.folder)
  await host.files.removeTree(stagingOf(context))
}

/**
 * Replaces a server's datastore with a snapshot. k3s is stopped, and stays stopped until a later step starts
 * it.
 */
export const k3sRestore: StepModule<'k3s.restore'> = {
  kind: 'k3s.restore',
  check,
  note: async (host) => readStood(host, await host.files.has(DATASTORE.folder)),
  apply,
  verify,
  undo: async (host, context, notes) => {
    const was = StoodSchema.parse(notes)
    await putBackData(host, context, was.db)
    await standAgain(host, was, context.say)
  },
}
