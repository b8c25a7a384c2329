import { setTimeout as wait } from 'node:timers/promises'
import { type Artifact, createMessage, type Finding, type PlannerInput } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { finding } from '../../core/planner/finding.ts'
import { readArtifacts } from '../../store/artifacts.ts'
import { binaryHashFromChecksums } from './find-artifacts.ts'

type Deps = Pick<Context, 'db' | 'state' | 'releases'>
/** Without internet access, no answer comes. */
const LOOKUP_MS = 3_000

type Config = Pick<PlannerInput, 'spec' | 'resolved'>

/**
 * Returns the imported files that a cluster would start as k3s for the first time, and that the release's
 * checksums don't list. Whoever approves one gets it run as root.
 */
export const findUnlistedBinaries = async (
  context: Deps,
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

export const unlistedBinaryFinding = ({ name, sha256, importedBy = 'someone' }: Artifact): Finding =>
  finding('note', createMessage('finding.binary-unlisted', { name, sha256, who: importedBy }))
