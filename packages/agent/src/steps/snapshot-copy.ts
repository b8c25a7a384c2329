import { canonicalJson, DroverError, type Json } from '@drover/protocol'
import { copySealer, type CopySealer, fromText } from '@drover/protocol/node'
import { MIB } from '../core/space.ts'
import { nowAndThen } from './pieces/now-and-then.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import type { UploadTarget } from '../host/net.ts'
import { metaFile, readSnapshot, snapshotFile } from '../host/read/snapshots.ts'
import { atCoordinator } from './pieces/at-coordinator.ts'
import { blocked, type Check, type StepContext, type StepModule } from './step.ts'

type Context = StepContext<'snapshot.copy'>

const ask = <T>(
  { params: { snapshot }, secrets, settings }: Context,
  about: (target: UploadTarget) => Promise<T>,
): Promise<T> => atCoordinator({ snapshot, settings, ticket: secrets['ticket'] }, 'copy.unreached', about)

const sealerOf = ({ params, secrets }: Context): CopySealer => {
  const key = fromText(secrets['snapshot-key'] ?? '')
  if (key?.length !== 32)
    throw new DroverError('step.secret', 'the order has no 32-byte key to encrypt the copy with')
  return copySealer(params.snapshot, key)
}

const check = async (host: HostReader, context: Context): Promise<Check> => {
  const { snapshot } = context.params
  const there = await readSnapshot(host, snapshot.name)
  if (there === null) return blocked('snapshot.unknown', `${metaFile(snapshot.name)} doesn't exist`)
  if (canonicalJson(there as Json) !== canonicalJson(snapshot as Json))
    return blocked('snapshot.exists', `snapshot ${snapshot.name} on this host is a different one`)
  const { bytes, total, whole } = await ask(context, (target) => host.net.uploaded(target))
  if (whole) return { is: 'satisfied', said: 'the coordinator already has it' }
  return bytes === 0
    ? { is: 'needed', said: 'the coordinator has none of it yet' }
    : { is: 'partial', said: `the coordinator has ${String(bytes)} of ${String(total)} bytes` }
}

/**
 * Verifies the file before anything is uploaded. A corrupt file must not be sent, and would be encrypted with
 * the same nonces as the original bytes.
 */
const requireGood = async (host: HostReader, { params, say }: Context): Promise<void> => {
  say('reading the snapshot')
  const file = snapshotFile(params.snapshot)
  if ((await host.files.sha256(file)) !== params.snapshot.sha256)
    throw new DroverError('snapshot.damaged', `${file} isn't the file that was taken, so it wasn't copied`)
}

const apply = async (host: HostWriter, context: Context): Promise<{ bytes: number }> => {
  await requireGood(host, context)
  const sealer = sealerOf(context)
  const onBytes = nowAndThen((bytes, total) =>
    context.say(`${String(Math.floor(bytes / MIB))} of ${String(Math.ceil((total ?? 0) / MIB))} MiB`),
  )
  const { sent } = await ask(context, (target) =>
    host.net.upload({ ...target, from: snapshotFile(context.params.snapshot), sealer, onBytes }),
  )
  return { bytes: sent }
}

const verify: StepModule<'snapshot.copy'>['verify'] = async (host, context, receipt) => {
  const { whole } = await ask(context, (target) => host.net.uploaded(target))
  if (!whole) throw new DroverError('copy.range', "the coordinator doesn't have all of it")
  return { bytes: (receipt as { bytes?: number } | null)?.bytes ?? 0 }
}

/** Uploads an encrypted backup of a snapshot to the coordinator. The host is unchanged. */
export const snapshotCopy: StepModule<'snapshot.copy'> = {
  kind: 'snapshot.copy',
  check,
  note: () => Promise.resolve(null),
  apply,
  verify,
  undo: 'nothing-to-undo',
}
