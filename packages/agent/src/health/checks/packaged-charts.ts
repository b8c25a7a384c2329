import { k3sAddonName, STATIC_CHARTS_DIR } from '@drover/protocol'
import { absolutePath } from '../../host/path.ts'
import { type HelmErrorCache, readReleaseError } from '../../host/read/addons/chart-status.ts'
import { createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { failed, type K3sCheck, PASSED } from '../check.ts'

/** k3s's job, or workload failover, repeats a failed upgrade within this time. */
const RETRY_MS = 60_000

/** Checks the releases of the charts that k3s brings. Their old pods keep running after a failed upgrade. */
export const createChartsCheck = (): K3sCheck => {
  const helmErrors: HelmErrorCache = new Map()
  return async ({ host }) => {
    const files = (await host.files.list(absolutePath(STATIC_CHARTS_DIR))) ?? []
    const names = files
      .filter((file) => !file.startsWith(k3sAddonName('')))
      .flatMap((file) => /^([a-z-]+)-v?\d.*\.tgz$/.exec(file)?.[1] ?? [])
    const sources = { api: createClusterApi(host), helmErrors }
    for (const name of new Set(names)) {
      const evidence = await readReleaseError(sources, { namespace: 'kube-system', name })
      if (evidence !== null)
        return failed('HelmReleaseFailed', { subject: name, evidence, graceMs: RETRY_MS })
    }
    return PASSED
  }
}
