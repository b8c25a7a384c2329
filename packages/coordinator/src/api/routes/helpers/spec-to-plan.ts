import { type ClusterSpec, DroverError, type Finding, type SpecText } from '@drover/protocol'
import type { Context } from '../../../fleet/context.ts'
import { keepPatchRelease } from '../../../clusters/plans/keep-patch-release.ts'
import { parseAndPinSpec } from '../../../clusters/plans/read-spec.ts'
import type { SubmittedSpec } from '../../../store/plan-notes.ts'
import { approvedSpecView } from '../../views/spec-text.ts'
import { SpecValidationError } from '../../middleware/error-handler.ts'
import { requireCluster } from './lookups.ts'

type Deps = Pick<Context, 'db' | 'state' | 'releases' | 'channels' | 'specThread'>

type PlanCall = {
  readonly name: string
  readonly upgrade: boolean
  readonly spec?: string | undefined
  readonly files?: SpecText['files'] | undefined
}

/** `written` is the user's text of the spec. It is null if none is stored. */
type SpecToPlan = {
  readonly spec: ClusterSpec
  readonly notes: readonly Finding[]
  readonly versionWord: string | null | undefined
  readonly written: SubmittedSpec | null
  /** Set for the approved spec, which may be replaced while it is planned. */
  readonly revision?: string | undefined
}

const approvedSpec = async (context: Deps, call: PlanCall): Promise<SpecToPlan> => {
  if (call.upgrade || call.files !== undefined)
    throw new DroverError('request.invalid', 'upgrade and files need a spec in the body')
  const cluster = requireCluster(context, call.name)
  const { isOriginal, text, files, revision } = await approvedSpecView(context, cluster)
  const written = isOriginal ? { text, files } : null
  const kept = keepPatchRelease(context.state, { spec: cluster.spec, notes: [] })
  return { ...kept, versionWord: cluster.resolved.versionWord, written, revision }
}

/** Returns the spec in the request, or else the cluster's approved one with its manifests and k3s release. */
export const specToPlan = async (context: Deps, call: PlanCall): Promise<SpecToPlan> => {
  const { spec: text, files, upgrade } = call
  if (text === undefined) return approvedSpec(context, call)
  const parsed = await parseAndPinSpec(context, text, { upgrade, files })
  if (parsed.spec === null) throw new SpecValidationError(parsed.faults)
  const { spec, notes, versionWord } = parsed
  return { spec, notes, versionWord, written: { text, files: files ?? {} } }
}
