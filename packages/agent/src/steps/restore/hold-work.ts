import type { Datastore, StepParams, StepResult } from '@drover/protocol'
import { findEtcdObjects } from '../../core/snapshots/etcd-objects.ts'
import { holdOneTimeWork, ONE_TIME_WORK_PREFIXES } from '../../core/snapshots/one-time-work.ts'
import type { SnapshotWorkloads } from '../../core/snapshots/snapshot-workloads.ts'
import type { StoredObject } from '../../core/snapshots/stored-objects.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { DATASTORE_PATHS, ETCD_DATABASE } from '../../host/read/datastore.ts'
import { readSnapshotWorkloads } from '../../host/read/snapshot-workloads.ts'
import { writeSnapshotWorkloads } from './record-workloads.ts'

type Restore = Pick<StepParams<'k3s.restore'>, 'incarnation' | 'datastore'>

const FILES = { sqlite: DATASTORE_PATHS.sqlite, etcd: ETCD_DATABASE } as const
/** The snapshot was small enough to be read, and etcd's file is only a little larger. */
const MAX_ETCD_BYTES = 2 ** 31 - 1

/** Keeps the snapshot's Jobs, CronJobs and pods that run once from starting. k3s must be stopped. */
export const holdRestoredWork = async (host: HostWriter, restore: Restore): Promise<void> => {
  const record = await readRecordOf(host, restore)
  if (record?.held !== undefined) await hold(host, record, restore.datastore)
}

/**
 * Other servers go on starting CronJobs' runs while the first one restores, so the schedules are set again
 * when it starts. This leaves a datastore alone that k3s has used since.
 */
export const holdWorkBeforeFirstStart = async (host: HostWriter): Promise<void> => {
  const record = await readSnapshotWorkloads(host)
  if (record?.edited === undefined) return
  const { datastore, modifiedMs } = record.edited
  if ((await host.files.stat(FILES[datastore]))?.modifiedMs === modifiedMs)
    await hold(host, record, datastore)
}

const hold = async (host: HostWriter, record: SnapshotWorkloads, datastore: Datastore): Promise<void> => {
  const path = FILES[datastore]
  const file = datastore === 'etcd' ? await host.files.read(path, MAX_ETCD_BYTES) : null
  const objects: readonly StoredObject[] =
    datastore === 'etcd'
      ? findEtcdObjects(file ?? new Uint8Array(), ONE_TIME_WORK_PREFIXES)
      : await host.sqlite.objects(path, ONE_TIME_WORK_PREFIXES)
  const now = Date.now()
  const edited = objects.filter((object) => holdOneTimeWork(object, now))
  if (edited.length === 0) return
  await (file === null ? host.sqlite.replaceObjects(path, edited) : host.files.write(path, file, 0o600))
  const modifiedMs = (await host.files.stat(path))?.modifiedMs ?? 0
  await writeSnapshotWorkloads(host, { ...record, edited: { datastore, modifiedMs } })
}

const readRecordOf = async (
  host: HostReader,
  { incarnation }: Restore,
): Promise<SnapshotWorkloads | null> => {
  const record = await readSnapshotWorkloads(host)
  return record?.incarnation === incarnation ? record : null
}

/** Returns what the restore has held, or null if it couldn't, and whether that has changed the datastore. */
export const readHeldWork = async (
  host: HostReader,
  restore: Restore,
): Promise<{ readonly held: Required<StepResult<'k3s.restore'>>['held']; readonly isEdited: boolean }> => {
  const record = await readRecordOf(host, restore)
  return { held: record?.held ?? null, isEdited: record?.edited !== undefined }
}
