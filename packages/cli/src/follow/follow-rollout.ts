import { formatMessage } from '@drover/protocol'
import { nextStepsOf, type RolloutItemResponse, type RolloutResponse } from '@drover/protocol/rollouts'
import { formatDuration, formatNameList } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { describeCounts } from '../render/resources/rollouts.ts'
import { sanitizeLine } from '../sanitize-text.ts'
import { Pending, waitFor } from '../client/wait-for.ts'

/** After this long without news, the progress is printed again. */
const HEARTBEAT_MS = 30_000

/** A change of a rollout item that is worth printing. Items with the same change share a line. */
type StatusChange = { readonly label: string; readonly why?: string }

const LABELS: Readonly<Partial<Record<RolloutItemResponse['state'], string>>> = {
  pending: 'Not started',
  postponed: 'Postponed',
  running: 'In progress',
  failed: 'Failed',
  skipped: 'Skipped',
}

const newsOf = ({ state, message, wave, isCanary }: RolloutItemResponse): StatusChange | null => {
  if (state === 'watching' || state === 'done') return { label: 'Done' }
  if (message === null) {
    const label = isCanary ? 'Canary started' : `Wave ${String(wave)} started`
    return ['starting', 'running'].includes(state) ? { label } : null
  }
  if (message.code === 'rollout.item.offline') return { label: 'Postponed', why: 'offline' }
  const label = message.code === 'rollout.item.reconnecting' ? undefined : LABELS[state]
  return label === undefined ? null : { label, why: formatMessage(message) }
}

/** Returns a function that gives one line for each thing that has happened since its last call. */
const createNewsLines = (): ((rollout: RolloutResponse, now: number) => readonly string[]) => {
  const known = new Map<string, string>()
  let waitEndsAt: number | null = null
  let printedAt: number = 0
  return (rollout, now) => {
    const fresh = rollout.items.flatMap((item) => {
      const news = newsOf(item)
      const key = JSON.stringify(news)
      if (news === null || known.get(item.name) === key) return []
      known.set(item.name, key)
      return [{ name: item.name, key, ...news }]
    })
    const lines = [...Map.groupBy(fresh, ({ key }) => key).values()].map((same) => {
      const { label = '', why } = same[0] ?? {}
      return `${label}: ${formatNameList(same.map(({ name }) => name))}${why === undefined ? '' : ` (${why})`}`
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
  if (rollout.message !== null) return `${describeCounts(rollout)}; ${formatMessage(rollout.message)}`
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
export const followRollout = (io: Io, id: string, result: object = {}): Promise<RolloutResponse> => {
  const newLinesOf = createNewsLines()
  return waitFor(io, {
    what: `rollout ${id}`,
    hasDisplay: true,
    poll: async () => {
      const rollout = await io.client().call('rollout.read', { params: { id } })
      printResult(io, { ...result, rollout })
      for (const line of newLinesOf(rollout, io.now())) io.out(`${sanitizeLine(line)}\n`)
      if (rollout.state === 'running') return new Pending()
      throwIfHalted(rollout)
      io.out(resultOf(rollout))
      return rollout
    },
  })
}
