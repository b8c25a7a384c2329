import { type Live, nextStep } from '@drover/protocol'
import { type Answer, answers, applyChange, changesIn, utcClock } from '@drover/protocol/say'
import { CliError } from './cli-error.ts'
import type { Io } from './io.ts'

/** The live picture; null where the coordinator is too old to have one, or away. */
export const readLive = (io: Io): Promise<Live | null> =>
  io
    .client()
    .call('live.read')
    .catch((error: unknown) => {
      if (error instanceof CliError) return null
      throw error
    })

/** The sentence of a cluster, or of all, so many ms after the picture was made. */
export const answerOf = (live: Live, cluster: string | undefined, ageMs = 0): Answer =>
  answers(live, { cluster, clock: utcClock(live.at), remedy: nextStep }, live.at + ageMs)[0]

/** A picture that keeps itself up, and when its last word came; null while there is none. */
export type Followed = {
  readonly now: () => { readonly live: Live; readonly heardAt: number } | null
  readonly end: () => void
}

/** Gets the picture and follows its changes, until the stream ends. */
export const followLive = async (io: Io): Promise<Followed> => {
  const first = await readLive(io)
  const stream =
    first &&
    (await io
      .client()
      .open('live.follow', { query: { after: String(first.seq) } })
      .catch(() => null))
  let seen = first && stream && { live: first, heardAt: io.now() }
  const read = async (pieces: AsyncIterable<string>): Promise<void> => {
    for await (const change of changesIn(pieces)) {
      const live = seen && applyChange(seen.live, change)
      if (live === null) return
      seen = { live, heardAt: io.now() }
    }
  }
  const end = (): void => {
    seen = null
    stream?.destroy()
  }
  if (stream !== null) read(stream.setEncoding('utf8')).then(end, end)
  return { now: () => seen, end }
}
