import { DroverError, k3sAddonName, type StepParams } from '@drover/protocol'
import { k3sManifestOf } from '../../core/kubernetes/ownership.ts'
import type { HostReader } from '../../host/host.ts'
import {
  KEPT_BY_DROVER,
  listHelmCharts,
  readHeldClaims,
  RESOURCE_POLICY,
} from '../../host/read/addons/claim-holders.ts'
import { createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { releaseOf } from '../../host/read/addons/helm.ts'
import { belongsToRelease } from '../../host/read/addons/workloads.ts'
import { changeObject } from '../kubernetes/admin-api.ts'
import { checkClusterClaim } from '../preconditions/claim.ts'
import type { StepModule } from '../shared/step.ts'

/** Finds the claims anew, so it also protects those that were created after the plan. */
export const volumeKeepStep: StepModule<'volume.keep'> = {
  check: async (host, { params }) =>
    (await checkClusterClaim(host, params.cluster)) ??
    ((await findChanges(host, params)).length > 0
      ? { is: 'needed', message: 'objects with data need another resource policy' }
      : { is: 'satisfied', message: 'Helm keeps every object with data that is to stay' }),
  apply: async (host, { params }) => {
    for (const { path, isKept } of await findChanges(host, params)) {
      const annotations = {
        [RESOURCE_POLICY]: isKept ? 'keep' : null,
        [KEPT_BY_DROVER]: isKept ? 'true' : null,
      }
      await changeObject(host, { method: 'PATCH', path, body: { metadata: { annotations } } })
    }
    return null
  },
  verify: async (host, { params }) => {
    const [change] = await findChanges(host, params)
    if (change !== undefined)
      throw new DroverError(
        'step.tool',
        `something undoes the annotation ${RESOURCE_POLICY} of ${change.path}`,
      )
    return {}
  },
  undo: 'irreversible',
}

type Change = { readonly path: `/${string}`; readonly isKept: boolean }

/**
 * Returns the objects of the manifest's releases whose resource policy must change. One that holds several
 * claims is kept unless all of them are discarded. A policy that isn't from Drover is never removed.
 */
const findChanges = async (
  host: HostReader,
  { name, discarded }: StepParams<'volume.keep'>,
): Promise<readonly Change[]> => {
  const api = createClusterApi(host)
  const charts = await listHelmCharts(api)
  const releases = charts
    .filter(({ metadata }) => k3sManifestOf(metadata) === k3sAddonName(name))
    .map(releaseOf)
  const rendered = (await readHeldClaims({ api, charts })).flatMap(({ claim, holders }) =>
    holders
      .filter(({ metadata }) => releases.some((release) => belongsToRelease(metadata, release)))
      .map((holder) => ({ ...holder, claim })),
  )
  return [...Map.groupBy(rendered, ({ path }) => path)].flatMap(([path, own]) => {
    const annotations = own[0]?.metadata.annotations ?? {}
    const isKept = own.some(({ claim }) => !discarded.includes(claim))
    const isWrong = isKept ? annotations[RESOURCE_POLICY] !== 'keep' : KEPT_BY_DROVER in annotations
    return isWrong ? [{ path, isKept }] : []
  })
}
