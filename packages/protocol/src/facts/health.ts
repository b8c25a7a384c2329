import * as z from 'zod'
import type { DeepReadonly } from '../base/json.ts'
import { defineFactWithView } from './define-fact.ts'

/**
 * The health checks that a Drover agent runs on its own host. Only servers run `api`, `writes`, `admission`,
 * `components` and `applications`, which passes while the fact of that name is current and complete.
 */
export const HEALTH_CHECKS = [
  'k3s',
  'installation',
  'boot',
  'disk',
  'inodes',
  'memory',
  'api',
  'endpoint',
  'writes',
  'admission',
  'components',
  'node',
  'podNetwork',
  'dns',
  'applications',
] as const
export type HealthCheck = (typeof HEALTH_CHECKS)[number]

const HealthResultSchema = z.lazy(() =>
  z.strictObject({
    status: z.enum(['passed', 'failed', 'unknown', 'notApplicable']),
    reason: z
      .string()
      .regex(/^[A-Za-z0-9]{1,48}$/)
      .optional()
      .describe('the cause in CamelCase, unless it passed'),
    subject: z.string().max(200).optional().describe('what the cause concerns: a file, port or Deployment'),
    evidence: z.string().max(400).optional().describe('what was observed, without secrets'),
  }),
)
export type HealthResult = DeepReadonly<z.infer<typeof HealthResultSchema>>

/** The reasons of failed checks that a restart of k3s repairs, most serious first. */
const RESTART_REASONS = [
  'K3sFrozen',
  'NodePasswordRejected',
  'TokenRejected',
  'CertificateExpired',
  'BinaryReplaced',
  'NodeMissing',
  'KubeletNotResponding',
  'ContainerRuntimeDown',
  'IPForwardingDisabled',
  'BridgeNetfilterDisabled',
  'FlannelInterfaceMissing',
  'ServiceRulesMissing',
] as const
export type RestartReason = (typeof RESTART_REASONS)[number]

const restartReasonIn = (results: readonly (HealthResult | undefined)[]): RestartReason | null =>
  RESTART_REASONS.find((reason) =>
    results.some((one) => one?.status === 'failed' && one.reason === reason),
  ) ?? null

/**
 * The latest result of each health check, by name. A check that hasn't finished once is left out. Null on a
 * host outside any cluster. Planner rules see only the most serious fault that a restart repairs.
 */
export const healthFact = defineFactWithView({
  schema: z.lazy(() => z.partialRecord(z.enum(HEALTH_CHECKS), HealthResultSchema).nullable()),
  bare: null,
  view: (reported) => restartReasonIn(Object.values(reported ?? {})),
})
