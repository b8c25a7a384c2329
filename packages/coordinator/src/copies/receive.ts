import type { IncomingHttpHeaders } from 'node:http'
import {
  copyLayout,
  type CopyStanding,
  DroverError,
  type HostId,
  readCopyRange,
  type Snapshot,
} from '@drover/protocol'
import { copyHead } from '@drover/protocol/node'
import type { Context } from '../context.ts'
import { backupOf } from '../world/backups.ts'
import { takeCopy } from './take-copy.ts'

/** The size of a snapshot's encrypted copy, in bytes. */
export const totalOf = (snapshot: Snapshot): number =>
  copyLayout(copyHead(snapshot).length, snapshot.bytes).total

/** Whether the whole copy of this very snapshot is here, and not known to be damaged. */
export const isWhole = ({ world }: Context, snapshot: Snapshot): boolean => backupOf(world, snapshot) !== null

/** How much of a copy is here; throws copy.space where what is missing does not fit. */
export const standingOf = async (context: Context, snapshot: Snapshot): Promise<CopyStanding> => {
  const total = totalOf(snapshot)
  if (isWhole(context, snapshot)) return { bytes: total, total, whole: true }
  // Of one that is all there, but was not opened yet when the coordinator ended, the last byte is asked for
  // again.
  const bytes = Math.min(total - 1, await context.copies.begun(snapshot))
  await context.copies.requireSpace(total - bytes)
  return { bytes, total, whole: false }
}

/** From where the body goes on; it must be where the copy ends, and go to its end. */
const placeOf = ({ bytes, total, whole }: CopyStanding, headers: IncomingHttpHeaders): number => {
  if (whole) throw new DroverError('copy.ticket', 'the ticket has been used: the copy is complete')
  const range = readCopyRange(headers['content-range'] ?? '')
  const length = Number(headers['content-length'] ?? Number.NaN)
  if (range === null || range.total !== total || range.from > bytes || length !== total - range.from) {
    throw new DroverError(
      'copy.range',
      `${String(bytes)} of ${String(total)} bytes have arrived: send the rest, with Content-Range and Content-Length`,
    )
  }
  return range.from
}

/** What a host sends, and which: all that is missing; `onWhole` is called when the last byte has come. */
export type Sending = {
  readonly from: HostId
  readonly headers: IncomingHttpHeaders
  readonly body: AsyncIterable<Uint8Array>
  readonly onWhole: () => void
}

/** Goes on with a copy to its end, and takes it in. */
export const receiveCopy = async (
  context: Context,
  snapshot: Snapshot,
  { from: host, headers, body, onWhole }: Sending,
): Promise<CopyStanding> => {
  const standing = await standingOf(context, snapshot)
  const { total } = standing
  const from = placeOf(standing, headers)
  const bytes = await context.copies.append(snapshot, from, checked(body, total - from))
  if (bytes < total)
    throw new DroverError('copy.cut', `the body ended after ${String(bytes)} of ${String(total)} bytes`)
  onWhole()
  await takeCopy(context, snapshot, host)
  return { bytes, total, whole: true }
}

/** A connection that ends early is told as what it is, and a body is never longer than what is missing. */
async function* checked(body: AsyncIterable<Uint8Array>, missing: number): AsyncGenerator<Uint8Array> {
  let left = missing
  for await (const chunk of cutTold(body)) {
    left -= chunk.length
    if (left < 0) throw new DroverError('request.too-large', 'the upload is longer than the copy')
    yield chunk
  }
}

async function* cutTold(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  try {
    yield* body
  } catch (error) {
    throw new DroverError('copy.cut', 'the body ended early', { cause: error })
  }
}
