import type { RolloutPlan } from '@drover/protocol/rollouts'
import { pluralize } from '@drover/protocol/summary'
import type { Template } from '@drover/protocol/templates'
import { CliError } from '../cli-error.ts'
import { readManifestFiles } from '../input/read-manifests.ts'
import type { SpecFile } from '../input/read-spec.ts'
import { strategyOf } from '../input/rollout-options.ts'
import type { Io } from '../io.ts'
import { createProgress, type FolderOptions } from './plan-spec-folder.ts'
import { sanitizeLine } from '../sanitize-text.ts'
import { waitFor } from '../client/wait-for.ts'

/** Parses a template with the files that it names. Throws with its errors if it is invalid. */
export const requireTemplate = async (io: Io, { text, folder }: SpecFile): Promise<Template> => {
  // Loaded on demand, so that other commands start without the spec's parser.
  const { findPlaceholderWarnings, parseTemplate } = await import('@drover/protocol/templates')
  const { template, errors: faults } = parseTemplate({ text, files: readManifestFiles(text, folder) })
  if (template !== null) {
    for (const warning of findPlaceholderWarnings(template)) io.err(`warning: ${sanitizeLine(warning)}\n`)
    return template
  }
  throw new CliError(1, `the template has ${pluralize(faults.length, 'error')}; nothing was changed`, {
    faults,
    remedy: 'Correct the file, then run the command again.',
  })
}

/** Plans a template for all its hosts, as a rollout that waits for approval. */
export const planTemplate = async (io: Io, file: SpecFile, options: FolderOptions): Promise<RolloutPlan> => {
  const { name, text, files } = await requireTemplate(io, file)
  const client = io.client()
  const body = {
    template: text,
    files,
    file: options.file,
    upgrade: options.upgrade === true,
    strategy: strategyOf(options),
  }
  let progress = await client.call('template.plan', { params: { name }, body })
  const { id, total } = progress
  const showProgress = createProgress(io, total)
  if (total > 0) showProgress(0)
  while (progress.planned < total) {
    progress = await waitFor(io, {
      what: `the plan of rollout ${id}`,
      poll: () => client.call('template.plan-clusters', { params: { name, id } }),
    })
    showProgress(progress.planned)
  }
  return waitFor(io, {
    what: `the plan of rollout ${id}`,
    poll: () => client.call('rollout.plan', { params: { id } }),
  })
}
