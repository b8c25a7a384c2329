import { setTimeout as wait } from 'node:timers/promises'
import {
  type Artifact,
  cachedChartHash,
  type ClusterSpec,
  createMessage,
  type Finding,
  type K3sArtifactHashes,
  k3sBinaryAssetName,
  type PlannerInput,
  type ResolvedConfig,
} from '@drover/protocol'
import { managedAddonsOf } from '@drover/protocol/spec'
import type { Context } from '../../fleet/context.ts'
import { finding } from '../../core/planner/finding.ts'
import { readApprovedBinaries, readArtifacts } from '../../store/artifacts.ts'
import { isInCache } from './artifact-cache.ts'

type Deps = Pick<Context, 'db' | 'releases' | 'dataDir'>

type Arch = 'amd64' | 'arm64'
const ARCHS: readonly Arch[] = ['amd64', 'arm64']

/**
 * The artifact hashes that were found, and findings for unreadable checksum lists and for files missing from
 * the cache.
 */
export type FoundArtifacts = {
  readonly artifacts: ResolvedConfig['artifacts']
  readonly findings: readonly Finding[]
  /** The files that only the cache can supply, and that it lists but no longer has. */
  readonly lost: readonly Artifact[]
}

/**
 * Finds the hashes of the k3s files that a spec's hosts will install, per architecture. They come from the
 * spec, the cache or, with `origin: release`, the release's checksum list. An architecture is left out if its
 * hash is unknown or, with `origin: cache`, its file isn't cached; the preflight checks report that.
 */
export const findArtifacts = async (
  context: Deps,
  spec: ClusterSpec,
  needed: ReadonlySet<string>,
): Promise<FoundArtifacts> => {
  const cached = await readArtifacts(context.db)
  const artifacts: Partial<Record<Arch, K3sArtifactHashes>> = {}
  const archs = ARCHS.filter((one) => needed.has(one))
  const results = await Promise.all(
    archs.map(async (arch) => ({ arch, ...(await hashOf(context, spec, { arch, cached })) })),
  )
  for (const { arch, binary } of results) {
    const isAvailable = spec.k3s.origin !== 'cache' || cached.some((artifact) => artifact.sha256 === binary)
    if (binary !== null && isAvailable) artifacts[arch] = { binary, images: spec.k3s.images?.[arch] ?? [] }
  }
  const missingImages = spec.k3s.origin === 'cache' ? findUncachedImages(spec, archs, cached) : []
  return {
    artifacts,
    findings: [
      ...results.flatMap(({ found }) => found ?? []),
      ...missingImages,
      ...findUncachedCharts(spec, cached),
    ],
    lost: cached.filter((one) => needsCachedFile(spec, artifacts, one) && !isInCache(context.dataDir, one)),
  }
}

const needsCachedFile = (
  { k3s, addons = [] }: ClusterSpec,
  used: ResolvedConfig['artifacts'],
  { sha256, arch }: Artifact,
): boolean => {
  const { binary, images = [] } = (k3s.origin === 'cache' ? used[arch] : undefined) ?? {}
  return [binary, ...images.map((image) => image.sha256), ...addons.map(cachedChartHash)].includes(sha256)
}

const findUncachedCharts = (spec: ClusterSpec, cached: readonly Artifact[]): readonly Finding[] =>
  managedAddonsOf(spec)
    .filter(
      (addon) =>
        cachedChartHash(addon) !== undefined &&
        !cached.some(({ sha256 }) => sha256 === cachedChartHash(addon)),
    )
    .map(({ name }) => finding('fatal', createMessage('finding.chart-not-cached', { name })))

/** Returns a fatal finding for each image archive that the spec needs and the cache lacks. */
const findUncachedImages = (
  { k3s }: ClusterSpec,
  archs: readonly Arch[],
  cached: readonly Artifact[],
): readonly Finding[] =>
  archs.flatMap((arch) =>
    (k3s.images?.[arch] ?? [])
      .filter(({ sha256 }) => !cached.some((artifact) => artifact.sha256 === sha256))
      .map(({ name }) => finding('fatal', createMessage('finding.image-not-cached', { name, arch }), [])),
  )

type Hash = { readonly binary: string | null; readonly found: Finding | null }

const hashOf = async (
  context: Deps,
  spec: ClusterSpec,
  { arch, cached }: { readonly arch: Arch; readonly cached: readonly Artifact[] },
): Promise<Hash> => {
  const known = spec.k3s.sha256?.[arch] ?? cachedHash(cached, spec.k3s.version, arch)
  if (known !== null || spec.k3s.origin !== 'release') return { binary: known, found: null }
  const { url, text, failure } = await context.releases.read(spec.k3s.version, arch)
  return {
    binary: binaryHashFromChecksums(text ?? '', arch),
    found:
      failure === null ? null : finding('note', createMessage('finding.no-sums', { url, reason: failure })),
  }
}

export const cachedHash = (cached: readonly Artifact[], version: string, arch: Arch): string | null =>
  cached.find((artifact) => artifact.kind === 'k3s' && artifact.version === version && artifact.arch === arch)
    ?.sha256 ?? null

/** Extracts the k3s binary's hash from a release's checksum list. */
export const binaryHashFromChecksums = (checksums: string, arch: Arch): string | null => {
  const name = k3sBinaryAssetName(arch)
  const line = checksums.split('\n').find((entry) => entry.trimEnd().endsWith(` ${name}`))
  const hash = line?.slice(0, 64) ?? ''
  return /^[0-9a-f]{64}$/.test(hash) ? hash : null
}

type LookupDeps = Pick<Context, 'db' | 'state' | 'releases'>
/** The timeout for reading a release's checksums, because without Internet access no answer comes. */
const LOOKUP_MS = 3_000

type Config = Pick<PlannerInput, 'spec' | 'resolved'>

/**
 * Returns the imported files that a cluster would start as k3s for the first time, and that the release's
 * checksums don't list. Approving such a file lets it run as root.
 */
export const findUnlistedBinaries = async (
  context: LookupDeps,
  { spec, resolved }: Config,
): Promise<readonly Artifact[]> => {
  const approved = context.state.clusters.get(spec.cluster)?.resolved.artifacts ?? {}
  const added = (['amd64', 'arm64'] as const).flatMap((arch) => {
    const sha256 = resolved.artifacts[arch]?.binary
    return sha256 === undefined || sha256 === approved[arch]?.binary ? [] : [{ arch, sha256 }]
  })
  if (spec.k3s.origin === 'file' || added.length === 0) return []
  const cached = await readArtifacts(context.db)
  const found = added.map(async ({ arch, sha256 }) => {
    const imported = cached.find((artifact) => artifact.sha256 === sha256)
    if (imported === undefined) return []
    const sums = await Promise.race([
      context.releases.read(spec.k3s.version, arch),
      wait(LOOKUP_MS, null, { ref: false }),
    ])
    return binaryHashFromChecksums(sums?.text ?? '', arch) === sha256 ? [] : [imported]
  })
  return (await Promise.all(found)).flat()
}

/** Whether any of these files still needs an admin's approval, because no admin has imported it. */
export const hasUnapprovedBinary = async (
  { db }: Pick<Context, 'db'>,
  unlisted: readonly Artifact[],
): Promise<boolean> => {
  if (unlisted.length === 0) return false
  const approved = await readApprovedBinaries(db)
  return unlisted.some(({ sha256 }) => !approved.includes(sha256))
}

export const unlistedBinaryFinding = ({ name, sha256, importedBy = 'someone' }: Artifact): Finding =>
  finding('note', createMessage('finding.binary-unlisted', { name, sha256, who: importedBy }))
