import {
  type ParsedSpec,
  needsUpstreamLookup,
  chooseRelease,
  type ReleaseChoice,
  type UpstreamLookup,
  type VersionAliasQuery,
  type SpecFiles,
} from '@drover/protocol/spec'
import type { Context } from '../../fleet/context.ts'
import { readArtifacts } from '../../store/artifacts.ts'
import { keepPatchRelease } from './keep-patch-release.ts'

export type SpecParsingDeps = Pick<Context, 'db' | 'state' | 'releases' | 'channels' | 'specThread'>

type ParseOptions = {
  readonly upgrade: boolean
  readonly files?: SpecFiles | undefined
  /** The release that an alias stands for. By default, that is the cluster's, if it has the same alias. */
  readonly approved?: string
}

const PATCH_ALIAS = /^v\d+\.\d+\.\d+$/

/**
 * Parses a user's spec. If it names its k3s release by an alias (`stable`, `1.36`), the alias is resolved
 * here once, so that later code only sees the exact tag.
 */
export const parseAndPinSpec = async (
  context: SpecParsingDeps,
  text: string,
  { upgrade, files, approved }: ParseOptions,
): Promise<ParsedSpec> => {
  const first = await context.specThread.parse(text, null, files)
  const asked = first.spec === null ? first.asked : undefined
  const parsed =
    asked === undefined
      ? first
      : await context.specThread.parse(
          text,
          await findRelease(context, asked, {
            approved: approved ?? approvedReleaseOf(context, asked),
            upgrade,
          }),
          files,
        )
  if (parsed.spec === null) return parsed
  // A newly written patch alias such as `1.36.3` asks for exactly that release, so it isn't a channel.
  const isChannel =
    asked !== undefined &&
    (!PATCH_ALIAS.test(asked.word) ||
      asked.word === context.state.clusters.get(asked.cluster)?.resolved.versionWord)
  return { ...parsed, ...keepPatchRelease(context.state, parsed, isChannel && !upgrade) }
}

const approvedReleaseOf = ({ state }: SpecParsingDeps, wanted: VersionAliasQuery): string | null => {
  const cluster = state.clusters.get(wanted.cluster)
  return cluster?.resolved.versionWord === wanted.word ? cluster.spec.k3s.version : null
}

/**
 * Resolves an alias to a release. `approved` is the release that the alias has meant so far, which is kept
 * unless `upgrade` is set.
 */
export const findRelease = async (
  context: SpecParsingDeps,
  wanted: VersionAliasQuery,
  { approved, upgrade }: { readonly approved: string | null; readonly upgrade: boolean },
): Promise<ReleaseChoice> => {
  const artifacts = await readArtifacts(context.db)
  const cached = artifacts.filter(({ kind }) => kind === 'k3s').map(({ version }) => version)
  const upstream = needsUpstreamLookup(wanted, { approved, upgrade })
    ? await queryUpstream(context, wanted.word)
    : null
  return chooseRelease(wanted, { approved, upgrade, cached, upstream })
}

/** Build suffixes to try, newest first. k3s has re-released the same Kubernetes version up to four times. */
const BUILD_NUMBERS = [5, 4, 3, 2, 1]

/**
 * Resolves a channel. A patch version such as `v1.36.2` has no channel, so it resolves to its latest build
 * with a checksum list.
 */
const queryUpstream = async (
  { channels, releases }: SpecParsingDeps,
  alias: string,
): Promise<UpstreamLookup> => {
  if (!PATCH_ALIAS.test(alias)) return channels.read(alias)
  const tags = BUILD_NUMBERS.map((build) => `${alias}+k3s${String(build)}`)
  const lists = await Promise.all(
    tags.map(async (version) => ({ version, ...(await releases.read(version, 'amd64')) })),
  )
  const found = lists.find(({ text }) => text !== null)
  if (found !== undefined) return { url: found.url, version: found.version }
  const last = lists.at(-1)
  return { url: last?.url ?? '', version: null, failure: last?.failure ?? '' }
}
