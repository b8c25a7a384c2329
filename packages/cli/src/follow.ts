import { byName, type ForecastShown, type OrderShown, render, type RunShown } from '@drover/protocol'
import { tellingWaits } from '@drover/protocol/say'
import { cleanLine, cleanText } from './clean-text.ts'
import { createWitness } from './bear-witness.ts'
import { CliError } from './cli-error.ts'
import type { Io } from './io.ts'
import { createScreen } from './live-screen.ts'
import { readRun } from './read-run.ts'
import { isRunning } from './render/is-running.ts'
import { continueWith, runText } from './render/run.ts'
import { mergeTexts, withoutNumbers } from './render/merge-texts.ts'
import { waitLines } from './render/waits.ts'

const EVERY = 1000
const PATIENCE = 120_000

/**
 * Follows a run until it ends and explains every wait. A terminal gets a live display, which uses the plan to
 * list upcoming steps. A pipe gets one plain line per change.
 */
export const follow = async (io: Io, id: string, forecast: ForecastShown): Promise<RunShown> => {
  const screen = io.isTerminal ? livePicture(io, forecast) : plainLines(io)
  const bearWitness = createWitness(io)
  let lastAnswer = io.now()
  for (;;) {
    const run = await readRun(io.client(), id).catch((error: unknown) => {
      if (!(error instanceof CliError) || io.now() - lastAnswer > PATIENCE) throw error
      screen.lost(
        `${cleanLine(error.message)}; the hosts carry on, and this command retries every second for 2 min\n`,
      )
      return null
    })
    if (run !== null) {
      lastAnswer = io.now()
      screen.show(run)
      if (!isRunning(run)) return judge(run)
      await bearWitness(run).catch((error: unknown) =>
        screen.lost(`couldn't report which ports this command reached: ${cleanLine(String(error))}\n`),
      )
    }
    await io.sleep(EVERY)
  }
}

/** Displays a run's progress. `showError` prints why the display couldn't be updated. */
type Screen = { readonly show: (run: RunShown) => void; readonly lost: (why: string) => void }

const judge = (run: RunShown): RunShown => {
  if (run.state === 'done') return run
  const said = run.said === null ? '' : `: ${cleanLine(render(run.said))}`
  const exitCode = run.state === 'asking' ? 3 : 1
  throw new CliError(
    exitCode,
    `run ${run.id} ${run.state === 'asking' ? 'asks you what to do' : `is ${run.state}`}${said}`,
    {
      remedy: `See why with drover status ${run.cluster}, then continue with ${continueWith(run)}${run.back === undefined ? '' : `; ${cleanLine(render(run.back))}`}`,
    },
  )
}

const progressOf = ({ state, detail }: OrderShown): string =>
  `${state}${detail === '' ? '' : `: ${cleanLine(detail)}`}`

/**
 * Formats one line per change. Hosts with the same progress share a line that lists all their names, so the
 * output can be searched by host.
 */
const changeLines = (changed: readonly OrderShown[]): readonly string[] => {
  const groups = Map.groupBy(changed, (order) => `${render(order.does)} ${withoutNumbers(progressOf(order))}`)
  return [...groups.values()].flatMap(([first, ...rest]) => {
    if (first === undefined) return []
    const hosts = [first, ...rest].map(({ host }) => host).toSorted(byName)
    const progress = mergeTexts([progressOf(first), ...rest.map(progressOf)])
    return [cleanLine(`${hosts.join(', ')}  ${render(first.does)}  ${progress}`)]
  })
}

const plainLines = (io: Io): Screen => {
  let lost = ''
  let shown: ReadonlyMap<string, string> = new Map()
  const show = (run: RunShown): void => {
    lost = ''
    const now = new Map([
      ...run.orders.map((order) => [order.id, withoutNumbers(progressOf(order))] as const),
      ...run.waits.map((wait) => [wait.key, wait.reason.code] as const),
      ['run', run.state] as const,
    ])
    const isNew = (key: string): boolean => shown.get(key) !== now.get(key)
    const lines = [
      ...changeLines(run.orders.filter(({ id }) => isNew(id))),
      ...waitLines(
        tellingWaits(run.waits).filter(({ key }) => isNew(key)),
        { now: io.now(), isWhole: true },
      ),
      ...(isNew('run') ? [`run ${run.id} ${run.state}`] : []),
    ]
    shown = now
    for (const line of lines) io.out(`${cleanLine(line)}\n`)
  }
  return {
    show,
    lost: (why) => {
      if (why !== lost) io.err(why)
      lost = why
    },
  }
}

const WIDTH = 80

const livePicture = (io: Io, forecast: ForecastShown): Screen => {
  const screen = createScreen(io)
  let last = ''
  const draw = (text: string): void => screen.draw(text.replace(/\n$/, '').split('\n'))
  return {
    show: (run) => {
      const columns = io.columns > 0 ? Math.max(20, io.columns) : WIDTH
      last = cleanText(runText(run, { now: io.now(), columns, forecast }))
      draw(last)
    },
    lost: (why) => draw(`${last}  ${why}`),
  }
}
