import { basename, resolve } from 'node:path'
import { shellQuote } from '@drover/protocol'
import { type RolloutPlan, type RolloutSpec, SPEC_BATCH } from '@drover/protocol/rollouts'
import { pluralize } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import { createLiveScreen } from '../follow/live-screen.ts'
import { readManifestFiles } from '../input/read-manifests.ts'
import { readSpec } from '../input/read-spec.ts'
import { type RolloutOptions, strategyOf } from '../input/rollout-options.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { specErrorLine } from './validate-spec.ts'
import { validateSpecFolder } from './validate-spec-folder.ts'
import { sanitizeLines } from '../sanitize-text.ts'
import { waitFor } from '../client/wait-for.ts'

export type FolderOptions = RolloutOptions & { readonly file: string; readonly upgrade?: true }

/** Reads all specs of a folder. Throws with every file's errors if any is invalid. */
const readValidSpecs = async (io: Io, folder: string): Promise<readonly RolloutSpec[]> => {
  const results = await validateSpecFolder(io, folder, { mayBeRunning: true })
  const invalid = results.filter(({ valid }) => !valid)
  if (invalid.length > 0) {
    const lines = invalid.flatMap(({ file, errors }) => errors.map((error) => specErrorLine(file, error)))
    io.err(sanitizeLines(lines))
    printResult(io, { valid: false, specs: invalid })
    const where = `${String(invalid.length)} of ${pluralize(results.length, 'spec')}`
    throw new CliError(1, `${pluralize(lines.length, 'error')} in ${where}; nothing was changed`, {
      remedy: 'Correct the files, then run the command again.',
    })
  }
  const template = results.find((result) => result.template !== undefined)
  if (template !== undefined)
    throw new CliError(
      2,
      `${template.file} is a template, which has a rollout of its own; nothing was changed`,
      {
        remedy: `Move it out of the folder, and apply it by itself: drover apply -f ${shellQuote(template.file)}`,
      },
    )
  const specs: RolloutSpec[] = []
  for (const { file } of results) {
    const { text, cluster, folder: own } = await readSpec(io, file)
    specs.push({
      cluster: cluster as RolloutSpec['cluster'],
      file,
      spec: text,
      files: readManifestFiles(text, own),
    })
  }
  return specs
}

const inBatches = (specs: readonly RolloutSpec[]): readonly RolloutSpec[][] => {
  const batches: RolloutSpec[][] = []
  let bytes = 0
  for (const spec of specs) {
    const size = Buffer.byteLength(JSON.stringify({ specs: [spec] }))
    const last = batches.at(-1)
    const fits =
      last !== undefined && last.length < SPEC_BATCH.maxSpecs && bytes + size <= SPEC_BATCH.maxBytes
    if (fits) last.push(spec)
    else batches.push([spec])
    bytes = fits ? bytes + size : size
  }
  return batches
}

/** Progress goes to standard error, so that standard output has only the summary. */
export const createProgress = (io: Io, total: number): ((done: number) => void) => {
  const screen = io.isTerminal ? createLiveScreen({ ...io, out: io.err }) : null
  return (done) => {
    const line = `Planning: ${String(done)} of ${pluralize(total, 'cluster')}`
    if (screen === null) io.err(`${line}\n`)
    else screen.draw(done === total ? [] : [line])
  }
}

/** Checks and plans all specs of a folder, as a rollout that waits for approval. */
export const planSpecFolder = async (io: Io, options: FolderOptions): Promise<RolloutPlan> => {
  const specs = await readValidSpecs(io, options.file)
  const client = io.client()
  const showProgress = createProgress(io, specs.length)
  const source = `${basename(resolve(options.file)).slice(0, 100)}/`
  const body = {
    source,
    specs: specs.length,
    upgrade: options.upgrade === true,
    strategy: strategyOf(options),
  }
  const { id } = await client.call('rollout.create', { body })
  let done = 0
  showProgress(done)
  for (const batch of inBatches(specs)) {
    await waitFor(io, {
      what: `the plan of rollout ${id}`,
      poll: () => client.call('rollout.add', { params: { id }, body: { specs: batch } }),
    })
    done += batch.length
    showProgress(done)
  }
  return waitFor(io, {
    what: `the plan of rollout ${id}`,
    poll: () => client.call('rollout.plan', { params: { id } }),
  })
}
