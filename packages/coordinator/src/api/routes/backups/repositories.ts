import { hash } from 'node:crypto'
import { open } from 'node:fs/promises'
import { json } from 'node:stream/consumers'
import { DroverError, ROUTES, type StepKind, type StepParams } from '@drover/protocol'
import { formatCopyFiles, REPOSITORY_FILE_PATTERN } from '@drover/protocol/volumes'
import * as z from 'zod'
import { receiveFile } from '../../../backups/volumes/authenticate-files.ts'
import { repositoryOf } from '../../../backups/volumes/open-repository.ts'
import {
  listFiles,
  listRepository,
  pathIn,
  planCopy,
  type Repository,
} from '../../../backups/volumes/repository-files.ts'
import { spendRoom } from '../../../backups/volumes/require-room.ts'
import type { Context } from '../../../fleet/context.ts'
import { hostLocationKey } from '../../../fleet/state/backup-location.ts'
import { stepParamsOf } from '../../../fleet/state/orders.ts'
import { verifyOrderTicket } from '../../../hosts/orders/secrets/transfer-ticket.ts'
import type { OrderRow } from '../../../store/orders.ts'
import type { Handlers } from '../../types.ts'
import {
  type RepositoryCopy,
  repositoryCopyOf,
  volumeStatesOf,
} from '../../../backups/volumes/volume-state.ts'

/** The types of files that each step may add. No route deletes or changes a file. */
const WRITABLE_FOLDERS_BY_STEP: Readonly<Partial<Record<StepKind, readonly string[]>>> = {
  'volume.backup': ['data', 'index', 'snapshots'],
  'volume.copy': ['data', 'index', 'snapshots', 'records', 'keys'],
  'volume.restore-file': [],
  'volume.drill': [],
  'volume.restore': [],
  'volume.load': [],
}

const wrongTicket = (): DroverError => new DroverError('copy.ticket', 'the ticket is for another request')

const uidOf = ({ state }: Context, order: OrderRow): string | undefined => {
  if (order.kind !== 'volume.copy') return state.clusters.get(order.cluster)?.uid
  const { repository } = stepParamsOf(order) as StepParams<'volume.copy'>
  return [...volumeStatesOf(state)].find(([, one]) => one.repository?.name === repository)?.[0]
}

/**
 * Verifies a ticket and returns the repository that it grants access to. The repository is derived from the
 * ticket's order, so a host can't ask for another cluster's repository.
 */
const authorize = (
  context: Context,
  header: string | undefined,
): Repository & Pick<OrderRow, 'kind' | 'host'> & { readonly writable: readonly string[] } => {
  const order = verifyOrderTicket(context, header)
  const writable = WRITABLE_FOLDERS_BY_STEP[order.kind as StepKind]
  const repository = repositoryOf(context, uidOf(context, order) ?? '')
  if (writable === undefined || repository === null) throw wrongTicket()
  if (repository.volumes.isPruning || repository.volumes.backups === null)
    throw new DroverError('volume.busy', 'the coordinator is pruning the volume backups')
  if (repository.volumes.isFetching && order.kind === 'volume.backup')
    throw new DroverError(
      'volume.busy',
      'the coordinator is still fetching the volume backups from their copies',
    )
  return { ...repository, kind: order.kind, host: order.host, writable }
}

const copyOf = ({ kind, host, volumes }: ReturnType<typeof authorize>): RepositoryCopy => {
  if (kind !== 'volume.copy') throw wrongTicket()
  return repositoryCopyOf(volumes, hostLocationKey(host))
}

const CopyFilesSchema = z
  .array(z.tuple([z.string().regex(REPOSITORY_FILE_PATTERN), z.int().min(0)]))
  .nullable()

const readCopyFiles = async (body: AsyncIterable<Uint8Array>, bytes: number) => {
  const content = bytes <= ROUTES['repository.plan'].bodyLimit ? await json(body).catch(() => '') : ''
  const { data } = CopyFilesSchema.safeParse(content)
  if (data === undefined)
    throw new DroverError('request.invalid', "the body isn't a list of files, or is too large")
  return data
}

/** Returns the files of a copy that has followed its last plan, and lost nothing since. */
const filesAt = ({ planned }: RepositoryCopy, position: string) => {
  const files = Object.entries(planned ?? {})
  return hash('sha256', formatCopyFiles(files)) === position ? files : null
}

const RANGE = /^bytes=(\d{1,15})-(\d{0,15})$/

/** Serves a cluster's restic repository to the hosts that have an order for it. */
export const repositoryHandlers: Handlers<'repository'> = {
  'repository.list': async (context, { headers, params: { type } }, reply) => {
    const repository = authorize(context, headers.authorization)
    const listing = { files: await listFiles(repository, [type]) }
    return reply.type('application/octet-stream').send(Buffer.from(JSON.stringify(listing)))
  },

  'repository.plan': async (context, { headers, params: { position }, body }, reply) => {
    const repository = authorize(context, headers.authorization)
    const copy = copyOf(repository)
    const files = (await readCopyFiles(body, Number(headers['content-length']))) ?? filesAt(copy, position)
    reply.type('application/octet-stream')
    if (files === null) return reply.send(Buffer.from('null'))
    const listing = await listRepository(repository)
    copy.planned = listing.files
    return reply.send(Buffer.from(JSON.stringify(planCopy(copy, listing, new Map(files)))))
  },

  'repository.read': async (context, { headers, params: { file } }, reply) => {
    const opened = await open(pathIn(authorize(context, headers.authorization), file)).catch(
      (error: unknown) => {
        throw error instanceof DroverError
          ? error
          : new DroverError('volume.damaged', `the coordinator lacks the file ${file}`)
      },
    )
    const { size } = await opened.stat()
    const [, first = '0', last = ''] = RANGE.exec(headers.range ?? '') ?? []
    const start = Number(first)
    const end = last === '' ? size - 1 : Number(last)
    if (start > end || end >= size) {
      await opened.close()
      throw new DroverError('volume.damaged', `the coordinator's file ${file} is truncated`)
    }
    return reply
      .status(headers.range === undefined ? 200 : 206)
      .header('content-length', end - start + 1)
      .type('application/octet-stream')
      .send(opened.createReadStream({ start, end, highWaterMark: 262_144 }))
  },

  'repository.write': async (context, { headers, params: { file }, body, raw }) => {
    const repository = authorize(context, headers.authorization)
    if (!repository.writable.includes(file.split('/')[0] ?? '')) throw wrongTicket()
    const bytes = Number(headers['content-length'] ?? Infinity)
    if (repository.kind === 'volume.backup') spendRoom(repository, bytes, context.dataDir.volumes)
    const received = { file, bytes, content: body, isReturned: repository.kind === 'volume.copy' }
    await receiveFile(context, repository, received).catch((error: unknown) => {
      throw error instanceof DroverError || raw.complete
        ? error
        : new DroverError('copy.cut', 'the upload ended early')
    })
    return {}
  },
}
