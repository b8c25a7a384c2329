// Runs random sequences on every core, and reports the failures by harm, the rate, and how often events met.
// Usage: node test/kit/model/main.ts [--first SEED] [--count N] [--minutes M] [--workers W] [--no-shrink]
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { createMemoryTmpdir } from '../../../scripts/test/memory-tmpdir.ts'
import { choicesOf, hostSeedOf, isFleetSeed, type Step } from './draw.ts'
import { harming, harmOf, HARMS } from './harm.ts'
import { checkSeed, createTemplateFor } from './sequences.ts'

type Result = { readonly seed: number; readonly report: string | null; readonly effective: readonly Step[] }

const { values: options } = parseArgs({
  options: {
    first: { type: 'string', default: '1' },
    count: { type: 'string', default: 'Infinity' },
    minutes: { type: 'string', default: '60' },
    workers: { type: 'string', default: String(availableParallelism()) },
    'no-shrink': { type: 'boolean', default: false },
    worker: { type: 'string' },
  },
})
const first = Number(options.first)
const workers = Number(options.workers)
const startedAt = Date.now()

const work = async (worker: number): Promise<void> => {
  let hostSeed = hostSeedOf(first + worker)
  let template = await createTemplateFor(first + worker)
  const end = startedAt + Number(options.minutes) * 60_000
  for (let seed = first + worker; seed < first + Number(options.count) && Date.now() < end; seed += workers) {
    if (hostSeedOf(seed) !== hostSeed) {
      hostSeed = hostSeedOf(seed)
      template.removeTemplate()
      template = await createTemplateFor(seed)
    }
    const effective: Step[] = []
    const inspect = async (_: unknown, steps: readonly Step[]) => effective.push(...steps)
    const report = await checkSeed(template, seed, { shrinks: !options['no-shrink'], inspect }).catch(
      (error: unknown) => `seed ${String(seed)}: ${harming('model', String((error as Error).stack))}`,
    )
    process.send?.({ seed, report, effective } satisfies Result)
  }
  template.removeTemplate()
}

/** Counts the sequences in which each two events had an effect on the same cluster or fleet. */
const countPairs = (results: readonly Result[]): readonly (readonly [string, number])[] => {
  const lists = [...new Set(results.map(({ seed }) => choicesOf(seed)))].map(({ events }) =>
    events.toSorted(),
  )
  const counts = new Map(
    lists.flatMap((names) =>
      names.flatMap((one, at) =>
        names.slice(at + 1).map((other) => [`${one} + ${other}`, 0] as [string, number]),
      ),
    ),
  )
  for (const { seed, effective } of results) {
    const steps = effective.map((step) => step.split(' '))
    const met = steps.flatMap(([one, cluster]) =>
      steps
        .filter((other) => isFleetSeed(seed) || other[1] === cluster)
        .map(([other]) => `${String(one)} + ${String(other)}`),
    )
    for (const pair of new Set(met)) if (counts.has(pair)) counts.set(pair, (counts.get(pair) ?? 0) + 1)
  }
  return [...counts].toSorted((a, b) => a[1] - b[1])
}

const printTotals = (results: readonly Result[]): void => {
  const failed = results.filter(({ report }) => report !== null).length
  const perHour = Math.round((results.length * 3_600_000) / (Date.now() - startedAt))
  const pairs = countPairs(results)
  const counts = pairs.map(([, count]) => count)
  for (const [pair, count] of pairs) console.log(`met ${String(count).padStart(5)}  ${pair}`)
  console.log(
    `${String(counts.filter((count) => count > 0).length)} of ${String(pairs.length)} pairs of events met:`,
    `at least ${String(counts[0])} times, median ${String(counts[counts.length >> 1])}`,
  )
  for (const [harm, title] of Object.entries(HARMS)) {
    const seeds = results.flatMap(({ seed, report }) =>
      report !== null && harmOf(report) === harm ? seed : [],
    )
    console.log([`${title}: ${String(seeds.length)}`, ...seeds.toSorted((a, b) => a - b)].join('  '))
  }
  console.log(`${String(results.length)} sequences, ${String(failed)} failed; ${String(perHour)} an hour`)
  if (failed > 0) process.exitCode = 1
}

const supervise = async (): Promise<void> => {
  const results: Result[] = []
  const onResult = (result: Result): void => {
    results.push(result)
    if (result.report !== null) console.log(`${result.report}\n`)
    if (results.length % 100 === 0) console.log(`${String(results.length)} sequences so far`)
  }
  const env = { ...process.env, TMPDIR: createMemoryTmpdir() }
  const exits = Array.from({ length: workers }, async (_, worker) => {
    const child = fork(import.meta.filename, [...process.argv.slice(2), '--worker', String(worker)], {
      env,
      execArgv: ['--max-semi-space-size=64'],
    })
    await once(child.on('message', onResult), 'close')
    if (child.exitCode !== 0) process.exitCode = 1
  })
  await Promise.all(exits)
  printTotals(results)
}

await (options.worker === undefined ? supervise() : work(Number(options.worker)))
