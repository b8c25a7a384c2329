import { parseJsonAs } from '../../core/parse/json.ts'
import { failed, type K3sCheck, PASSED } from '../check.ts'
import { ApiUnavailableError, describeResponse } from '../kube-api.ts'
import { StatusSchema } from '../kube-objects.ts'

/** A webhook may take 30 s, and the API server gives up after 34 s. */
export const ADMISSION_TIMEOUT_MS = 36_000

/** It meets the restricted Pod Security Standard, so that it gets as far as the validating webhooks. */
const POD = JSON.stringify({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'drover-health-check' },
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
})

/** A webhook chooses the status code of its refusal. */
const REFUSAL = /^admission webhook "[^"]+" (?:denied the request|does not support dry run)/

const isAnswer = (status: number): boolean => status < 500 && status !== 401 && status !== 429

/** Checks that the API decides on a new pod, with a dry run. A policy's denial is a decision too. */
export const checkAdmission: K3sCheck = async ({ api }) => {
  const response = await api.send('/api/v1/namespaces/default/pods?dryRun=All', {
    body: POD,
    timeoutMs: ADMISSION_TIMEOUT_MS,
  })
  if (response === null) throw new ApiUnavailableError('a dry-run pod got no response')
  const evidence = parseJsonAs(StatusSchema, response.body)?.message ?? describeResponse(response)
  if (REFUSAL.test(evidence)) return PASSED
  const webhook = /failed calling webhook "([^"]+)"/.exec(evidence)?.[1]
  if (webhook !== undefined) return failed('WebhookFailing', { subject: webhook, evidence })
  // The controller manager creates it some seconds after the first start.
  if (evidence.includes('serviceaccount "default" not found'))
    return failed('ServiceAccountMissing', { evidence, graceMs: 40_000 })
  if (isAnswer(response.status)) return PASSED
  if ([500, 504].includes(response.status)) return failed('AdmissionFailing', { evidence })
  throw new ApiUnavailableError(`a dry-run pod got ${describeResponse(response)}`)
}
