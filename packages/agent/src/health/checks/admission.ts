import { DRAINED_LABEL } from '@drover/protocol'
import * as z from 'zod'
import { parseJsonAs } from '../../core/json.ts'
import { type CheckResult, failed, type K3sCheck, type K3sContext, PASSED } from '../check.ts'
import { ApiUnavailableError } from '../../host/kube.ts'
import { describeResponse } from '../kube-api.ts'
import { type KubeNode, NodeSchema } from '../kube-objects.ts'
import { readOwnNode } from './node.ts'
import { StatusSchema } from '../../host/read/kube-objects.ts'

const NodePageSchema = z.lazy(() =>
  z.object({
    metadata: z.object({ continue: z.string().default('') }).prefault({}),
    items: z.array(NodeSchema),
  }),
)

/** Long enough to cordon one Node before uncordoning another. */
const GRACE_MS = 30_000

/** The taints that Kubernetes sets by itself, and those that keep workloads off servers. */
const USUAL_TAINT = /^CriticalAddonsOnly$|(?:^|\.)kubernetes\.io\//

const blockingTaintsOf = ({ spec }: KubeNode): readonly string[] =>
  spec.taints.filter(({ effect }) => effect !== 'PreferNoSchedule').map(({ key }) => key)

/** Stops at the first open Node, so that the usual cost doesn't grow with the cluster. */
const areAllNodes = async ({ api }: K3sContext, isClosed: (node: KubeNode) => boolean): Promise<boolean> => {
  for (let next = ''; ;) {
    const page = await api.get(`/api/v1/nodes?limit=7${next}`, NodePageSchema)
    if (page?.items.every(isClosed) !== true) return false
    if (page.metadata.continue === '') return true
    next = `&continue=${encodeURIComponent(page.metadata.continue)}`
  }
}

/**
 * Checks that at least one Node accepts new pods. It lists the Nodes only if this host's Node was cordoned or
 * tainted by hand, rather than by the spec or by a Drover drain.
 */
const checkSchedulable = async (context: K3sContext): Promise<CheckResult> => {
  const own = await readOwnNode(context)
  if (own === null || DRAINED_LABEL in own.metadata.labels) return PASSED
  const configured = (context.settings['node-taint'] ?? []).map((taint) => taint.split(/[=:]/)[0])
  const taint = blockingTaintsOf(own).find((key) => !USUAL_TAINT.test(key) && !configured.includes(key))
  const isClosed = (node: KubeNode): boolean =>
    node.spec.unschedulable || blockingTaintsOf(node).some((key) => key === taint)
  if (!isClosed(own) || !(await areAllNodes(context, isClosed))) return PASSED
  return taint === undefined
    ? failed('AllNodesCordoned', { subject: own.metadata.name, graceMs: GRACE_MS })
    : failed('AllNodesTainted', { subject: taint, graceMs: GRACE_MS })
}

/** A webhook may take 30 s, and the API server gives up after 34 s. */
const ADMISSION_TIMEOUT_MS = 36_000

const METADATA = { name: 'drover-health-check' }
const LABELS = { app: METADATA.name }

/** The dry-run pod. It meets the restricted Pod Security Standard, so that it reaches the validating webhooks. */
const POD = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: METADATA,
  spec: {
    securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
    containers: [
      {
        name: 'check',
        image: 'registry.invalid/never-pulled:1',
        resources: { limits: { cpu: '100m', memory: '64Mi' } },
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
      },
    ],
  },
}

const DEPLOYMENT_SPEC = {
  selector: { matchLabels: LABELS },
  template: { metadata: { labels: LABELS }, spec: POD.spec },
}

/** What most workloads need besides pods. */
const OTHER_OBJECTS = [
  { apiVersion: 'apps/v1', kind: 'Deployment', spec: DEPLOYMENT_SPEC },
  { apiVersion: 'v1', kind: 'ConfigMap' },
  { apiVersion: 'v1', kind: 'Service', spec: { clusterIP: 'None' } },
  { apiVersion: 'v1', kind: 'Secret' },
] as const

const dryRun = ({ api }: K3sContext, object: { readonly apiVersion: string; readonly kind: string }) => {
  const { apiVersion, kind } = object
  const group = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`
  return api.send(`${group}/namespaces/default/${kind.toLowerCase()}s?dryRun=All`, {
    body: JSON.stringify({ ...object, metadata: METADATA }),
    timeoutMs: ADMISSION_TIMEOUT_MS,
  })
}

const FAILED_WEBHOOK = /failed calling webhook "([^"]+)"/

/** Refusals are recognized by their message, because a webhook can choose any status code. */
const REFUSAL = /^admission webhook "[^"]+" (?:denied the request|does not support dry run)/

const isAnswer = (status: number): boolean => status < 500 && status !== 401 && status !== 429

/** Checks with a dry run that the API server can admit or deny a new pod. A denial by a policy passes too. */
const checkPod: K3sCheck = async (context) => {
  const response = await dryRun(context, POD)
  if (response === null) throw new ApiUnavailableError('a dry-run pod got no response')
  const evidence = parseJsonAs(StatusSchema, response.body)?.message ?? describeResponse(response)
  if (REFUSAL.test(evidence)) return PASSED
  const webhook = FAILED_WEBHOOK.exec(evidence)?.[1]
  if (webhook !== undefined) return failed('WebhookFailing', { subject: webhook, evidence })
  // The controller manager creates this ServiceAccount some seconds after the cluster first starts.
  if (evidence.includes('serviceaccount "default" not found'))
    return failed('ServiceAccountMissing', { evidence, graceMs: 40_000 })
  if (isAnswer(response.status)) return PASSED
  if ([500, 504].includes(response.status)) return failed('AdmissionFailing', { evidence })
  throw new ApiUnavailableError(`a dry-run pod got ${describeResponse(response)}`)
}

/** Only a webhook that can't be called is a fault here. */
const checkWebhooks = async (context: K3sContext, index: number): Promise<CheckResult> => {
  const object = OTHER_OBJECTS[index % OTHER_OBJECTS.length] ?? OTHER_OBJECTS[0]
  const evidence = parseJsonAs(StatusSchema, (await dryRun(context, object))?.body ?? '')?.message ?? ''
  const webhook = REFUSAL.test(evidence) ? undefined : FAILED_WEBHOOK.exec(evidence)?.[1]
  return webhook === undefined
    ? PASSED
    : failed('WebhookBlocksObjects', { subject: `${webhook} (for ${object.kind}s)`, evidence })
}

/**
 * Checks that a new workload can be created and has a Node to run on. Each round tries a pod and one other
 * kind of object, and stays with a kind for as long as it fails.
 */
export const createAdmissionCheck = (): K3sCheck => {
  let next = 0
  return async (context) => {
    const pod = await checkPod(context)
    if (pod.status !== 'passed') return pod
    const other = await checkWebhooks(context, next)
    if (other.status !== 'passed') return other
    next += 1
    // Ignore errors here, because the API and Node checks already report why a Node can't be read.
    return checkSchedulable(context).catch(() => PASSED)
  }
}
