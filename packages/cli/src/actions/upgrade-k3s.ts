// Upgrades k3s by changing the version in a cluster's spec.
import { existsSync } from 'node:fs'
import { K3sVersionSchema, type PlanResponse, shellQuote } from '@drover/protocol'
import type { Scalar } from 'yaml'
import { CliError, fileErrorText } from '../cli-error.ts'
import { readManifestFiles, specBodyOf } from '../input/read-manifests.ts'
import { readSpec } from '../input/read-spec.ts'
import { findVersionInSpec } from '../input/spec-version.ts'
import type { Io } from '../io.ts'
import { DRY_RUN_NOTICE } from '../output.ts'
import { fetchCluster } from '../queries/resources.ts'
import { type ApprovalOptions, executePlan, showPlan, throwOnPlanErrors } from './execute-plan.ts'
import { rewriteFile } from '../replace-file.ts'

export type K3sUpgradeOptions = ApprovalOptions & {
  readonly to?: string
  readonly file?: string
  readonly dryRun?: true
}

/** `file` is null if the user's copy of the spec is unknown. */
type SpecSource = {
  readonly cluster: string
  readonly text: string
  readonly files: Readonly<Record<string, string>>
  readonly file: string | null
  /** Set if the text is the approved spec. */
  readonly revision?: string | undefined
}

const findVersion = (text: string): Scalar<string> => {
  const node = findVersionInSpec(text)
  if (node !== undefined) return node
  throw new CliError(2, 'the spec has no k3s.version that can be replaced', {
    remedy: 'Write the version there yourself, and run drover apply -f FILE --upgrade',
  })
}

/** Replaces only the version's characters, so that the rest of the file stays as it was written. */
export const withK3sVersion = (text: string, version: string): string => {
  const { range, value } = findVersion(text)
  const [start = 0, end = 0] = range ?? []
  const written = /^[\d.]+$/.test(version) ? `'${version}'` : version
  return value === version ? text : `${text.slice(0, start)}${written}${text.slice(end)}`
}

const readNamedFile = async (io: Io, cluster: string, file: string): Promise<SpecSource> => {
  const spec = await readSpec(io, file)
  if (spec.cluster !== cluster || spec.isTemplate)
    throw new CliError(2, `${file} isn't the spec of ${cluster}`, {
      remedy: 'Name its file, or leave out --file.',
    })
  return {
    cluster,
    text: spec.text,
    files: readManifestFiles(spec.text, spec.folder),
    file: file === '-' ? null : file,
  }
}

/** A file that the user didn't name is only used while it is the approved spec, so no other edit is applied. */
const readSource = async (io: Io, cluster: string, named: string | undefined): Promise<SpecSource> => {
  if (named !== undefined) return readNamedFile(io, cluster, named)
  const { text, files, revision } = await io.client().call('cluster.spec', { params: { name: cluster } })
  const file = `${cluster}.yaml`
  const local = existsSync(file) ? await readSpec(io, file).catch(() => null) : null
  return { cluster, text, files, revision, file: local?.text === text ? file : null }
}

const requestPlan = (
  io: Io,
  { cluster, text, files, revision }: SpecSource,
  isDryRun: boolean,
): Promise<PlanResponse> =>
  io.client().call('cluster.forecast', {
    params: { name: cluster },
    body: specBodyOf(text, files),
    query: { base: revision, upgrade: 'yes', ...(isDryRun && { dryRun: 'yes' }) },
  })

/** A channel stays as it is, and a release becomes the newest patch release of its minor version. */
const defaultVersionOf = async (io: Io, source: SpecSource): Promise<string> => {
  const { value } = findVersion(source.text)
  if (!K3sVersionSchema.safeParse(value).success) return value
  const text = withK3sVersion(source.text, /1\.\d+/.exec(value)?.[0] ?? value)
  const { id } = await requestPlan(io, { ...source, text }, true)
  return (await io.client().call('forecast.outline', { params: { id } })).after?.version ?? value
}

const saveVersion = (io: Io, { file, text }: SpecSource, version: string): void => {
  const advice = `Set k3s.version to ${version} in your spec file too, or applying it would plan the old release.\n`
  if (file === null) return io.out(advice)
  try {
    rewriteFile(file, text)
    io.out(`Set k3s.version to ${version} in ${shellQuote(file)}.\n`)
  } catch (error) {
    io.err(`Can't write ${shellQuote(file)}: ${fileErrorText(error)}. ${advice}`)
  }
}

export const upgradeK3s = async (io: Io, cluster: string, options: K3sUpgradeOptions): Promise<void> => {
  const { template } = await fetchCluster(io, cluster)
  if (template !== undefined)
    throw new CliError(3, `${cluster} gets its k3s version from the template ${template.name}`, {
      remedy: 'Change k3s.version in the template, and run drover apply -f FILE --upgrade',
    })
  const before = await readSource(io, cluster, options.file)
  const version = options.to ?? (await defaultVersionOf(io, before))
  const after = { ...before, text: withK3sVersion(before.text, version) }
  const plan = await requestPlan(io, after, options.dryRun === true)
  if (options.dryRun === true) {
    showPlan(io, plan, options)
    throwOnPlanErrors(plan)
    return io.out(`\n${DRY_RUN_NOTICE}\n`)
  }
  const onApproved = (): Promise<void> =>
    Promise.resolve(after.text === before.text ? undefined : saveVersion(io, after, version))
  await executePlan(io, plan, { ...options, onApproved })
  if (plan.quiet && options.to === undefined)
    io.out(`For another minor version: drover upgrade k3s ${cluster} --to VERSION\n`)
}
