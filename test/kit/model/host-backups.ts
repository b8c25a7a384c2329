// A machine's part in backups: scheduled snapshots, uploads, and the copies that it stores.
import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { Readable } from 'node:stream'
import { backupPathOf } from '@drover/protocol/backups'
import { type Json, type Order, scheduledJobId, type StepParams, textDigest } from '@drover/protocol'
import { createBackupEncryptor } from '@drover/protocol/node'
import { REPOSITORY_PATH } from '@drover/protocol/volumes'
import { localArchives } from '../../../packages/coordinator/src/backups/archives/local-archives.ts'
import { hostCopyStateOf } from '../../../packages/coordinator/src/backups/catalog/host-copy-state.ts'
import { finalizeBackupUpload } from '../../../packages/coordinator/src/backups/snapshots/receive-upload.ts'
import { deriveBackupKey } from '../../../packages/coordinator/src/hosts/orders/secrets/backup-keys.ts'
import { encryptBackupFile } from '../coordinator/backup-order.ts'
import { callApi } from '../coordinator/call-api.ts'
import type { TestCoordinator } from '../coordinator/coordinator.ts'
import { sealForRestic } from '../coordinator/fake-restic.ts'
import { FAKE_SNAPSHOT_CONTENT } from '../coordinator/scripted-host.ts'
import { ticketFor } from '../coordinator/volume-host.ts'
import { copiesFingerprintOf } from './host-reports.ts'
import { isOnEtcd } from './k3s-cluster.ts'
import type { Machine } from './machine.ts'
import { SNAPSHOTS } from './specs.ts'

/** Dates the snapshots that a machine has just got, by its own clock. */
export const dateNewSnapshots = (machine: Machine, now: number): void => {
  const datastore = isOnEtcd(machine) ? 'etcd' : 'sqlite'
  for (const name of Object.keys(machine.facts.snapshots))
    if (!machine.snapshots.has(name))
      machine.snapshots.set(name, { at: now + machine.clockOffsetMs, datastore })
}

/** Takes one snapshot for all scheduled times that have passed, as a Drover agent does. */
export const takeScheduledSnapshot = (machine: Machine, now: number): void => {
  const { schedule, claim, snapshots } = machine.facts
  const at = Math.floor((now + machine.clockOffsetMs) / SNAPSHOTS.everyMs) * SNAPSHOTS.everyMs
  if (schedule === null || claim === null || at <= machine.scheduledAt) return
  machine.scheduledAt = at
  const name = scheduledJobId({ what: 'sched', schedule: 'snapshot', at })
  const scheduled = [...Object.keys(snapshots), name].filter((one) => one.startsWith('sched-'))
  const kept = Object.entries(snapshots).filter(([one]) => !scheduled.slice(0, -SNAPSHOTS.keep).includes(one))
  const { cluster, incarnation } = claim
  machine.facts = {
    ...machine.facts,
    snapshots: { ...Object.fromEntries(kept), [name]: { cluster, incarnation } },
  }
  dateNewSnapshots(machine, now)
}

type Transfer = (coordinator: TestCoordinator, machine: Machine, order: Order) => Promise<Json>

const uploadSnapshot: Transfer = async ({ context }, { id }, order) => {
  const { snapshot } = order.params as StepParams<'snapshot.copy'>
  const encryptor = createBackupEncryptor(snapshot, deriveBackupKey(context.keys.kek, snapshot))
  await context.backups.append(
    snapshot,
    0,
    Readable.from([encryptBackupFile(encryptor, FAKE_SNAPSHOT_CONTENT)]),
  )
  await finalizeBackupUpload(context, snapshot, id)
  return {}
}

const backUpVolume: Transfer = async (coordinator, _machine, order) => {
  const raw = sealForRestic({ time: '2026-01-01T00:00:00Z', tree: 'a'.repeat(64), paths: ['/volume'] })
  const snapshot = hash('sha256', raw)
  const headers = {
    authorization: `Ticket ${ticketFor(coordinator, order)}`,
    'content-type': 'application/octet-stream',
  }
  for (const type of ['data', 'snapshots']) {
    const path = `${REPOSITORY_PATH}/files/${type}%2F${snapshot}`
    const { status, text } = await callApi(coordinator, `PUT ${path}`, { raw, headers })
    if (status >= 300) throw new Error(text)
  }
  return { snapshot, bytes: 240_000_000, addedBytes: 100, database: null }
}

const copyListOf = (machine: Machine): Json => ({
  fingerprint: copiesFingerprintOf(machine),
  copies: [...machine.copies].map(([path, { archive, manifest }]) => ({
    path,
    bytes: archive.length,
    manifest: textDigest(manifest),
  })),
  release: null,
  usedBytes: 0,
})

const storeCopy: Transfer = async ({ context }, machine, order) => {
  const { add, drop } = order.params as StepParams<'copies.store'>
  if (add !== null) {
    const local = localArchives(context.state).find(({ manifest }) => backupPathOf(manifest) === add.path)
    machine.copies.set(add.path, { archive: readFileSync(local?.path ?? ''), manifest: add.manifest })
  }
  for (const path of drop) machine.copies.delete(path)
  machine.facts = { ...machine.facts }
  return copyListOf(machine)
}

const uploadCopy: Transfer = async ({ context }, { copies }, order) => {
  const { path, reader } = order.params as StepParams<'archive.read'>
  await hostCopyStateOf(context.state).receivers.get(reader)?.(Readable.from([copies.get(path)?.archive]))
  return {}
}

const readCopies: Transfer = async (_coordinator, machine, order) => {
  const { manifests, challenges } = order.params as StepParams<'copies.read'>
  const proofs: Record<string, string> = {}
  for (const { path, nonce } of challenges) {
    const archive = machine.copies.get(path)?.archive
    if (archive !== undefined) proofs[path] = hash('sha256', Buffer.concat([Buffer.from(nonce), archive]))
  }
  const texts = [...machine.copies].filter(([path]) => manifests.includes(path))
  return {
    list: copyListOf(machine),
    manifests: Object.fromEntries(texts.map(([path, { manifest }]) => [path, manifest])),
    proofs,
  }
}

/** The steps that move backups between a host and the coordinator. Each returns the step's result. */
export const TRANSFERS: Readonly<Record<string, Transfer>> = {
  'snapshot.copy': uploadSnapshot,
  'volume.backup': backUpVolume,
  'volume.drill': async () => ({ files: 1 }),
  'copies.store': storeCopy,
  'copies.read': readCopies,
  'archive.read': uploadCopy,
}
