import * as z from 'zod'
import { defineFact } from './define-fact.ts'

export const MAX_REPORTED_UNREADY_PODS = 5

/** Marks an entry as one of k3s's packaged Deployments, which a server lists before its pods. */
export const LATE_DEPLOYMENT_PREFIX = 'Deployment '

/**
 * Pods that were ready before the host's k3s upgrade and are not ready now, formatted as `shop/web-1
 * (CrashLoopBackOff)`. Null while the host can't get their status from the Kubernetes API.
 */
export const podsUnreadyAfterUpgradeFact = defineFact({
  schema: z.lazy(() => z.array(z.string().max(400)).max(MAX_REPORTED_UNREADY_PODS).readonly().nullable()),
  bare: [],
})
