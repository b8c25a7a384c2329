// The entry point of the thread that reads and writes large YAML: see spec-thread.ts.
import { parentPort } from 'node:worker_threads'
import { validateManifest, type ManifestSummary, type ParsedSpec, parseSpec } from '@drover/protocol/spec'
import { helmChartYamlCache } from '../core/planner/addons/chart.ts'
import { desiredManifests } from '../core/planner/addons/index.ts'
import type { ApprovedConfig } from '../core/planner/desired-state/addon-file.ts'

/** The worker's jobs, with their inputs and results. Results include entries for the planner's caches. */
export type SpecWorkerJobs = {
  readonly parse: (input: Parameters<typeof parseSpec>) => {
    readonly parsed: ParsedSpec
    readonly summaries: readonly (readonly [string, ManifestSummary])[]
  }
  readonly render: (input: ApprovedConfig) => readonly (readonly [string, string])[]
}

const JOBS: SpecWorkerJobs = {
  parse: (input) => {
    const parsed = parseSpec(...input)
    const manifests = (parsed.spec?.addons ?? []).flatMap(({ manifest }) => manifest ?? [])
    return { parsed, summaries: manifests.map((text) => [text, validateManifest(text)]) }
  },
  render: (input) => {
    desiredManifests(input)
    return helmChartYamlCache.takeAll()
  },
}

parentPort?.on('message', ([job, input]: readonly [keyof SpecWorkerJobs, never]) => {
  parentPort?.postMessage(JOBS[job](input))
})
