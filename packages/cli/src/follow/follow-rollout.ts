import { formatMessage } from '@drover/protocol'
import { nextStepsOf, type RolloutItemResponse, type RolloutResponse } from '@drover/protocol/rollouts'
import { formatDuration, formatNameList } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { retryThroughOutage } from '../client/retry-through-outage.ts'
import { printResult } from '../output.ts'
import { describeCounts } from '../render/resources/rollouts.ts'
import { sanitizeLine } from '../sanitize-text.ts'

const POLL_INTERVAL_MS = 1000
/** After this long without news, the progress is printed again. */
const HEARTBEAT_MS = 30_000

const newsOf = ({ state, message, wave, isCanary }: RolloutItemResponse): string | null => {
  const why = message === null ? '' : `: ${formatMessage(message)}`
  if (state === 'starting' || (state === 'running' && why === ''))
    return isCanary ? 'Canary started' : `Wave ${String(wave)} started`
  if (state === 'watching' || state === 'done') return 'Done'
  if (state === 'postponed')
    return message?.code === 'rollout.item.offline' ? 'Postponed (offline)' : `Postponed${why}`
  if (state === 'failed' || state === 'skipped') return `${state === 'failed' ? 'Failed' : 'Skipped'}${why}`
  const isBrief = state === 'verifying' || message?.code === 'rollout.item.reconnecting'
  return why === '' || isBrief ? null : `Waiting${why.replace(/^: waiting/, '')}`
}

/** Returns a function that gives one line for each thing that has happened since its last call. */
const createNewsLines = (): ((rollout: RolloutResponse, now: number) => readonly string[]) => {
  const known = new Map<string, string>()
  let [waitEndsAt, printedAt]: [number | null, number] = [null, 0]
  return (rollout, now) => {
    const fresh = rollout.items.flatMap((item) => {
      const news = newsOf(item)
      if (news === null || known.get(item.name) === news) return []
      known.set(item.name, news)
      return [{ name: item.name, news }]
    })
    const lines = [...Map.groupBy(fresh, ({ news }) => news)].map(([news, items]) => {
      const names = formatNameList(items.map(({ name }) => name))
      return news.includes(':') ? news.replace(':', ` ${names}:`) : `${news}: ${names}`
    })
    const isNewWait = rollout.waitEndsAt !== waitEndsAt && (rollout.waitEndsAt ?? 0) > now
    if (isNewWait || (lines.length === 0 && now - printedAt >= HEARTBEAT_MS))
      lines.push(progressLine(rollout, now))
    waitEndsAt = rollout.waitEndsAt
    if (lines.length > 0) printedAt = now
    return lines
  }
}

const progressLine = (rollout: RolloutResponse, now: number): string => {
  const left = (rollout.waitEndsAt ?? 0) - now
  const held = rollout.items.find(
    ({ state, message }) => message !== null && !['postponed', 'skipped'].includes(state),
  )
  const why = held?.message ? `; ${held.name}: ${formatMessage(held.message)}` : ''
  return `${describeCounts(rollout)}${left > 0 ? `; the next wave starts in ${formatDuration(left)}` : why}`
}

/** Throws for a rollout that has stopped or was cancelled (exit code 1), or that waits for a user (3). */
export const throwIfHalted = (rollout: RolloutResponse): void => {
  const { id, state, message } = rollout
  const text = message === null ? `rollout ${id} is ${state}` : sanitizeLine(formatMessage(message))
  if (state === 'stopped') throw new CliError(1, text, { remedy: nextStepsOf(rollout).join('\n') })
  if (state === 'cancelled')
    throw new CliError(1, text, { remedy: 'To see the other rollouts: drover get rollouts' })
  if (state === 'paused') throw new CliError(3, text, { remedy: `To continue: drover rollout resume ${id}` })
  if (state === 'planned')
    throw new CliError(3, `rollout ${id} is waiting for approval`, {
      remedy: `Approve it with: drover rollout approve ${id}`,
    })
}

const resultOf = (rollout: RolloutResponse): string => {
  const { id, state } = rollout
  if (state === 'done') return `Rollout ${id} is done: ${describeCounts(rollout)}.\n`
  return `Rollout ${id}: ${describeCounts(rollout)}. Postponed clusters get the change when they are back.\nTo see them: drover rollout status ${id}\n`
}

/**
 * Prints a rollout's progress until it ends, or until only postponed items are left. Throws if it stops, or
 * is paused or cancelled. With `-o json`, the result is `{ ...result, rollout }`.
 */
export const followRollout = async (io: Io, id: string, result: object = {}): Promise<RolloutResponse> => {
  const newLinesOf = createNewsLines()
  for (;;) {
    const rollout = await retryThroughOutage(io, () => io.client().call('rollout.read', { params: { id } }))
    printResult(io, { ...result, rollout })
    for (const line of newLinesOf(rollout, io.now())) io.out(`${sanitizeLine(line)}\n`)
    if (rollout.state !== 'running') {
      throwIfHalted(rollout)
      io.out(resultOf(rollout))
      return rollout
    }
    await io.sleep(POLL_INTERVAL_MS)
  }
}
