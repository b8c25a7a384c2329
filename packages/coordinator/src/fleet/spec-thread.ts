import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { manifestSummaryCache, type ParsedSpec, parseSpec } from '@drover/protocol/spec'
import { helmChartYamlCache } from '../core/planner/addons/chart.ts'
import type { ApprovedConfig } from '../core/planner/desired-state/addon-file.ts'
import { createLock } from '../system/lock.ts'
import type { SpecWorkerJobs } from './spec-worker.ts'

/** The code of spec-worker.ts, inlined by the bundler. Undefined when running from source. */
declare const BUNDLED_SPEC_WORKER: string | undefined

/**
 * Parses and renders large YAML in a worker thread, to keep it off the event loop. The results go into
 * caches, where the synchronous planner finds them.
 */
export type SpecThread = {
  /** Like `parseSpec`, and also caches a summary of each add-on manifest in the spec. */
  readonly parse: (...input: Parameters<typeof parseSpec>) => Promise<ParsedSpec>
  /** Renders and caches the HelmChart YAML of the spec's add-ons, if their Helm values are large. */
  readonly renderCharts: (approved: ApprovedConfig) => Promise<void>
}

/**
 * Input up to these lengths parses in a few milliseconds whatever its shape, which is faster than starting a
 * thread.
 */
const MAX_INLINE = { spec: 2_048, withCommentsAndFiles: 16_384 }
/** The worker exits, and frees its memory, after being idle for this long. */
const IDLE_MS = 60_000

const startWorker = (): Worker =>
  typeof BUNDLED_SPEC_WORKER === 'string'
    ? new Worker(BUNDLED_SPEC_WORKER, { eval: true, execArgv: [] })
    : new Worker(new URL('spec-worker.ts', import.meta.url), { execArgv: [] })

/** Input with a YAML anchor never counts as small, because an anchor can expand a short text into a long one. */
const isSmall = (spec: string, files: readonly string[]): boolean => {
  const all = [spec, ...files].join('\n')
  if (all.length > MAX_INLINE.withCommentsAndFiles || /&\S/.test(all)) return false
  return spec.replaceAll(/^ *#.*/gm, '').length <= MAX_INLINE.spec
}

type RunJob = <K extends keyof SpecWorkerJobs>(
  job: K,
  input: Parameters<SpecWorkerJobs[K]>[0],
) => Promise<ReturnType<SpecWorkerJobs[K]>>

/** Runs one job at a time. A thread that fails rejects its job, and the next job starts a new one. */
const createRunner = (): RunJob => {
  const lock = createLock()
  let worker: Worker | undefined
  let idle: NodeJS.Timeout | undefined
  const stop = (): void => {
    void worker?.terminate()
    worker = undefined
  }
  return (job, input) =>
    lock(async () => {
      clearTimeout(idle)
      const thread = (worker ??= startWorker())
      thread.ref()
      thread.postMessage([job, input])
      try {
        const [result] = (await once(thread, 'message')) as [never]
        thread.unref()
        idle = setTimeout(stop, IDLE_MS).unref()
        return result
      } catch (error) {
        stop()
        throw error
      }
    })
}

/** Creates the YAML parser and renderer. Its worker thread starts with the first large input. */
export const createSpecThread = (): SpecThread => {
  const run = createRunner()
  return {
    parse: async (text, release, files = {}) => {
      if (isSmall(text, Object.values(files))) return parseSpec(text, release, files)
      const { parsed, summaries } = await run('parse', [text, release, files])
      for (const [manifest, summary] of summaries) manifestSummaryCache.set(manifest, summary)
      return parsed
    },
    renderCharts: async ({ spec, resolved }) => {
      const addons = (spec.addons ?? []).filter(({ manifest }) => manifest === undefined)
      if (JSON.stringify(addons).length <= MAX_INLINE.spec) return
      for (const [chart, body] of await run('render', { spec: { ...spec, addons }, resolved }))
        helmChartYamlCache.set(chart, body)
    },
  }
}
