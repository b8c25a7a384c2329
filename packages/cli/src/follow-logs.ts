import type { ComponentLogs } from '@drover/protocol'
import { cleanLine } from './clean-text.ts'
import { CliError } from './cli-error.ts'
import type { Io } from './io.ts'
import type { LogPlace } from './read-component-logs.ts'
import { createNews, type Entries } from './render/new-lines.ts'

const EVERY = 2_000
/** Lines can reach the systemd journal slightly late, so each poll rereads this many seconds. */
const OVERLAP_S = 10

/** Builds the query for all lines that may have arrived since `then`. */
const since = (then: number, now: number): { readonly since: string; readonly lines: string } => ({
  since: String(Math.ceil((now - then) / 1000) + OVERLAP_S),
  lines: '9999',
})

/** Merges a poll's response with the lines that hosts logged while they were unreachable. */
const withLate = (answer: ComponentLogs, late: ReadonlyMap<string, ComponentLogs>): Entries => {
  const others = ({ host }: { readonly host: string }): boolean => !late.has(host)
  const all = [...late.values()]
  return {
    lines: [...answer.lines.filter(others), ...all.flatMap(({ lines }) => lines)],
    gaps: [...answer.gaps.filter(others), ...all.flatMap(({ gaps }) => gaps)],
  }
}

/** Queries only the overlap window, in which lines may still arrive late. */
export const justNow = since(0, 0)

/**
 * The starting point for following logs: the response to `RECENT_LOGS_QUERY`, the response printed after it,
 * and a function that prints later ones.
 */
type Start = {
  readonly before: ComponentLogs
  readonly shown: ComponentLogs
  readonly at: number
  readonly show: (news: ComponentLogs) => void
}

/**
 * Polls for new log lines every two seconds, until interrupted or the output is closed. When an unreachable
 * host comes back, fetches everything it logged in the meantime. Keeps retrying while the coordinator is
 * down.
 */
export const followLogs = async (io: Io, place: LogPlace, start: Start): Promise<never> => {
  const { before, shown, show } = start
  const news = createNews(before, shown)
  let last = start.at
  let silent: ReadonlyMap<string, number> = new Map(shown.missing.map(({ host }) => [host, last]))
  const look = async (now: number): Promise<void> => {
    const answer = await place.read(since(last, now))
    const missing = new Set(answer.missing.map(({ host }) => host))
    const late = [...silent]
      .filter(([host]) => !missing.has(host))
      .map(async ([host, then]) => [host, await place.readHost(host, since(then, now))] as const)
    const all = withLate(answer, new Map(await Promise.all(late)))
    show({ ...answer, ...news(all), missing: answer.missing.filter(({ host }) => !silent.has(host)) })
    silent = new Map([...missing].map((host) => [host, silent.get(host) ?? last]))
    last = now
  }
  return keepLooking(io, look)
}

const keepLooking = async (io: Io, look: (now: number) => Promise<void>): Promise<never> => {
  let lost = ''
  for (;;) {
    await io.sleep(EVERY)
    try {
      await look(io.now())
      lost = ''
    } catch (error) {
      if (!(error instanceof CliError)) throw error
      if (error.message !== lost) io.err(`${cleanLine(error.message)}; retrying every 2 s\n`)
      lost = error.message
    }
  }
}
