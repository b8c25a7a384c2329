import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import {
  type AgentRelease,
  bundledReleaseSchema,
  releaseDigestOf,
  releaseIdOf,
  toAgentRelease,
} from '@drover/protocol/agent-update'
import * as z from 'zod'
import { tryParseJson } from '@drover/protocol'
import { CliError } from '../cli-error.ts'

export type ReleaseOptions = { readonly release?: string; readonly trustCoordinator?: boolean }

/**
 * The releases to sign. `source` is the folder of the operator's own copy, or null if the coordinator's
 * releases are trusted without comparison.
 */
export type ChosenReleases = { readonly releases: readonly AgentRelease[]; readonly source: string | null }

const BundlesSchema = z.array(z.object({ release: bundledReleaseSchema().optional() }))

const readOwnReleases = (folder: string): readonly AgentRelease[] => {
  const path = join(folder, 'assets/agent-bundles.json')
  if (!existsSync(path)) return []
  const bundles = BundlesSchema.safeParse(tryParseJson(readFileSync(path, 'utf8'))).data ?? []
  return bundles.flatMap(({ release }) => (release === undefined ? [] : [toAgentRelease(release)]))
}

const remedyFor = (version: string): string =>
  `Use the drover command of the release that you installed on the coordinator (${version}), or name that release's unpacked archive with --release FOLDER. To sign the coordinator's files unchecked, add --trust-coordinator`

const isSame = (a: AgentRelease, b: AgentRelease): boolean =>
  a.version === b.version && releaseDigestOf(a) === releaseDigestOf(b)

/**
 * Returns the operator's own copy of the releases that the coordinator offers. Throws if an offered release
 * differs from the copy, because hosts would run that release as root. `needed` lists the hosts'
 * architectures.
 */
export const chooseReleases = (
  offered: readonly AgentRelease[],
  needed: ReadonlySet<string | null>,
  { release, trustCoordinator = false }: ReleaseOptions,
): ChosenReleases => {
  const [first] = offered
  if (first === undefined)
    throw new CliError(1, 'the coordinator has no Drover agent to send', {
      remedy: 'Start it from a release archive or package.',
    })
  if (trustCoordinator) return { releases: offered.map(toAgentRelease), source: null }
  const source = release ?? dirname(fileURLToPath(import.meta.url))
  const own = readOwnReleases(source)
  const remedy = remedyFor(first.version)
  const releases = offered.flatMap((theirs) => {
    const mine = own.find(({ arch }) => arch === theirs.arch)
    if (mine === undefined || isSame(mine, theirs)) return mine ?? []
    throw new CliError(
      3,
      `nothing was signed: the coordinator offers the Drover agent ${releaseIdOf(theirs)} for ${theirs.arch}, but your copy in ${source} is ${releaseIdOf(mine)}`,
      { remedy },
    )
  })
  const missing = offered.find(
    ({ arch }) => releases.length === 0 || (needed.has(arch) && !releases.some((one) => one.arch === arch)),
  )
  if (missing === undefined) return { releases, source }
  throw new CliError(
    3,
    `nothing was signed: ${source} has no Drover agent for ${missing.arch} to compare the coordinator's with`,
    { remedy },
  )
}
