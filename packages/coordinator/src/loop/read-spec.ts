import type { Context } from '../context.ts'
import type { ParsedSpec } from '../core/spec/parse-spec.ts'
import {
  asksUpstream,
  chooseRelease,
  type Release,
  type Upstream,
} from '../core/spec/release/choose-release.ts'
import type { ReleaseAsked } from '../core/spec/release/release-asked.ts'
import type { SpecFiles } from '../core/spec/with-files.ts'
import { readArtifacts } from '../store/artifacts.ts'

/**
 * Parses a user's spec. If it names its k3s release by an alias (`stable`, `1.36`), the alias is resolved
 * here once, so that later code only sees the exact tag.
 */
export const readSpec = async (
  context: Context,
  text: string,
  { upgrade, files }: { readonly upgrade: boolean; readonly files?: SpecFiles | undefined },
): Promise<ParsedSpec> => {
  const parsed = await context.specThread.parse(text, null, files)
  if (parsed.spec !== null || parsed.asked === undefined) return parsed
  return context.specThread.parse(text, await findRelease(context, parsed.asked, upgrade), files)
}

const findRelease = async (context: Context, asked: ReleaseAsked, upgrade: boolean): Promise<Release> => {
  const cluster = context.world.clusters.get(asked.cluster)
  const approved = cluster?.settled.versionWord === asked.word ? cluster.spec.k3s.version : null
  const artifacts = await readArtifacts(context.db)
  const cached = artifacts.filter(({ kind }) => kind === 'k3s').map(({ version }) => version)
  const upstream = asksUpstream(asked, { approved, upgrade }) ? await ask(context, asked.word) : null
  return chooseRelease(asked, { approved, upgrade, cached, upstream })
}

/** Build suffixes to try, newest first. k3s has re-released the same Kubernetes version up to four times. */
const BUILDS = [5, 4, 3, 2, 1]

/**
 * Resolves a channel. A patch version such as `v1.36.2` has no channel, so it resolves to its latest build
 * with a checksum list.
 */
const ask = async ({ channels, releases }: Context, word: string): Promise<Upstream> => {
  if (!/^v\d+\.\d+\.\d+$/.test(word)) return channels.read(word)
  const tags = BUILDS.map((build) => `${word}+k3s${String(build)}`)
  const lists = await Promise.all(
    tags.map(async (version) => ({ version, ...(await releases.read(version, 'amd64')) })),
  )
  const found = lists.find(({ text }) => text !== null)
  if (found !== undefined) return { url: found.url, version: found.version }
  const last = lists.at(-1)
  return { url: last?.url ?? '', version: null, failure: last?.failure ?? '' }
}
