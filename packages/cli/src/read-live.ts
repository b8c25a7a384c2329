import { type Live, nextStep } from '@drover/protocol'
import { type Answer, answers, applyChange, changesIn, utcClock } from '@drover/protocol/say'
import { CliError } from './cli-error.ts'
import type { Io } from './io.ts'

/** Fetches the live overview. Returns null if the coordinator is unreachable or too old to have one. */
export const readLive = (io: Io): Promise<Live | null> =>
  io
    .client()
    .call('live.read')
    .catch((error: unknown) => {
      if (error instanceof CliError) return null
      throw error
    })

/** Returns the health summary of one cluster, or of all, as of `ageMs` after the overview was built. */
export const answerOf = (live: Live, cluster: string | undefined, ageMs = 0): Answer =>
  answers(live, { cluster, clock: utcClock(live.at), remedy: nextStep }, live.at + ageMs)[0]

/**
 * A continuously updated overview. `now` returns it with the time of its last update, or null while it is
 * unavailable.
 */
export type Followed = {
  readonly now: () => { readonly live: Live; readonly heardAt: number } | null
  readonly end: () => void
}

/** Fetches the overview and applies its changes until the event stream ends. */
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
