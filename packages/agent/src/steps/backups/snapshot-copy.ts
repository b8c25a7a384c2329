import { canonicalJson, DroverError, type Json } from '@drover/protocol'
import { type BackupEncryptor, createBackupEncryptor, fromBase64Url } from '@drover/protocol/node'
import { MIB } from '../../core/disk-space.ts'
import { throttleProgress } from '../shared/download.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import type { UploadTarget } from '../../host/net.ts'
import { readSnapshot, snapshotFile, snapshotMetaFile } from '../../host/read/snapshots.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'
import { backupPathOf, sendTicketRequest } from './ticket-requests.ts'

type Context = StepContext<'snapshot.copy'>

const callCoordinator = <T>(context: Context, request: (target: UploadTarget) => Promise<T>): Promise<T> =>
  sendTicketRequest(context, { path: backupPathOf(context.params.snapshot) }, request)

const sealerOf = ({ params, secrets }: Context): BackupEncryptor => {
  const key = fromBase64Url(secrets['snapshot-key'] ?? '')
  if (key?.length !== 32)
    throw new DroverError('step.secret', 'the order has no 32-byte key to encrypt the backup with')
  return createBackupEncryptor(params.snapshot, key)
}

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const { snapshot } = context.params
  const local = await readSnapshot(host, snapshot.name)
  if (local === null) return blocked('snapshot.unknown', `${snapshotMetaFile(snapshot.name)} doesn't exist`)
  if (canonicalJson(local as Json) !== canonicalJson(snapshot as Json))
    return blocked('snapshot.exists', `snapshot ${snapshot.name} on this host is a different one`)
  const { bytes, total, whole } = await callCoordinator(context, (target) => host.net.uploaded(target))
  if (whole) return { is: 'satisfied', message: 'the coordinator already has it' }
  return bytes === 0
    ? { is: 'needed', message: 'the coordinator has none of it yet' }
    : { is: 'partial', message: `the coordinator has ${String(bytes)} of ${String(total)} bytes` }
}

/**
 * Verifies the snapshot's checksum before uploading. A changed file would be a corrupt backup, and encrypting
 * it would reuse the nonces of the original bytes.
 */
const verifyChecksum = async (host: HostReader, { params, reportProgress }: Context): Promise<void> => {
  reportProgress('reading the snapshot')
  const file = snapshotFile(params.snapshot)
  if ((await host.files.sha256(file)) !== params.snapshot.sha256)
    throw new DroverError('snapshot.damaged', `${file} isn't the file that was taken, so it wasn't backed up`)
}

const apply = async (host: HostWriter, context: Context): Promise<{ bytes: number }> => {
  await verifyChecksum(host, context)
  const sealer = sealerOf(context)
  const onBytes = throttleProgress((bytes, total) =>
    context.reportProgress(
      `${String(Math.floor(bytes / MIB))} of ${String(Math.ceil((total ?? 0) / MIB))} MiB`,
    ),
  )
  const { sent } = await callCoordinator(context, (target) =>
    host.net.upload({ ...target, from: snapshotFile(context.params.snapshot), sealer, onBytes }),
  )
  return { bytes: sent }
}

const verify: StepModule<'snapshot.copy'>['verify'] = async (host, context, receipt) => {
  const { whole } = await callCoordinator(context, (target) => host.net.uploaded(target))
  if (!whole) throw new DroverError('copy.range', "the coordinator doesn't have all of it")
  return { bytes: (receipt as { bytes?: number } | null)?.bytes ?? 0 }
}

/** Uploads an encrypted backup of a snapshot to the coordinator. The host is unchanged. */
export const snapshotCopyStep: StepModule<'snapshot.copy'> = {
  check,
  apply,
  verify,
  undo: 'nothing-to-undo',
}
