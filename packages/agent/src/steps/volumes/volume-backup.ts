import { randomUUID } from 'node:crypto'
import { DroverError, STEPS } from '@drover/protocol'
import { claimNameOf, moveTagOf } from '@drover/protocol/volumes'
import type { HostReader } from '../../host/host.ts'
import { databaseOf } from '../../host/read/database-files.ts'
import { resolveVolumeFolder } from '../../host/read/volume-folder.ts'
import { DUMP_FILE, type ResticCommand, VOLUME_MOUNT } from '../../host/restic.ts'
import type { StepContext, StepModule } from '../shared/step.ts'
import { execArguments, findReadyPod, noReadyPod } from './claim-pods.ts'
import { readOutput, runRestic } from './restic.ts'

const sourceOf = async (
  host: HostReader,
  { params: { claim, source } }: StepContext<'volume.backup'>,
): Promise<Pick<ResticCommand, 'args' | 'folder' | 'from'>> => {
  if ('path' in source)
    return {
      args: [VOLUME_MOUNT],
      folder: { path: await resolveVolumeFolder(host, source), isReadOnly: true },
    }
  const pod = await findReadyPod(host, claim, source)
  if (pod === undefined) throw noReadyPod(claim, source)
  // kubectl exec can lose the end of the output and still succeed.
  const trailer = randomUUID()
  const kubectl = execArguments(pod, claim, { ...source, hasInput: false, after: `printf %s ${trailer}` })
  return { args: ['--stdin', '--stdin-filename', DUMP_FILE], from: { kubectl, trailer } }
}

export const volumeBackupStep: StepModule<'volume.backup'> = {
  kind: 'volume.backup',
  check: async () => ({ is: 'needed', message: 'every order makes a backup' }),
  apply: async (host, context) => {
    const { pass } = context.params
    const source = await sourceOf(host, context)
    const database =
      source.folder === undefined || pass !== undefined
        ? null
        : await host.files.search(source.folder.path, databaseOf)
    const result = { snapshot: '', bytes: 0, addedBytes: 0, database }
    await runRestic(host, context, {
      ...source,
      args: [
        'backup',
        '--json',
        '--cleanup-cache',
        '--host',
        claimNameOf(context.params.claim),
        // A write through mmap may change neither a file's size nor its times.
        ...(pass === undefined ? [] : ['--force', '--tag', moveTagOf(context.params)]),
        ...source.args,
      ],
      isLowPriority: pass !== 'final',
      to: readOutput(
        context,
        ({ message_type: type, snapshot_id, total_bytes_processed, data_added_packed }) => {
          if (type === 'summary')
            Object.assign(result, {
              snapshot: snapshot_id,
              bytes: total_bytes_processed,
              addedBytes: data_added_packed,
            })
        },
      ),
    })
    return result
  },
  verify: async (_host, _context, receipt) => {
    const { data } = STEPS['volume.backup'].result.safeParse(receipt)
    if (data === undefined) throw new DroverError('volume.failed', 'restic reported no snapshot')
    return data
  },
  undo: 'nothing-to-undo',
}
