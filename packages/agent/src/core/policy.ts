import { API_PORT, type ErrorCode, isStepKind, type StepClass } from '@drover/protocol'
import { deniedOptionsIn, isDeniableName, type StepSettings } from '@drover/protocol/options'
import type { RelayTarget } from '@drover/protocol/wire'
import * as z from 'zod'

const CLASSES: readonly StepClass[] = ['observe', 'prepare', 'disrupt', 'membership', 'destroy']

const PolicySchema = z.strictObject({
  version: z.literal(1),
  classes: z.record(z.string(), z.string()).optional(),
  allow_types: z.array(z.string()).optional(),
  deny_types: z.array(z.string()).optional(),
  deny_options: z.array(z.string().max(200)).max(256).optional(),
  relay: z
    .strictObject({
      api: z.boolean().optional(),
      ssh: z.boolean().optional(),
      ssh_port: z.int().min(1).max(65_535).optional(),
    })
    .optional(),
})
/** The host's local policy, which limits the steps that the coordinator may run there, and what it may reach. */
export type HostPolicy = z.infer<typeof PolicySchema>

/** The result of reading the policy file. A `broken` file blocks every step that changes the host. */
export type PolicyFile =
  | { readonly is: 'none' }
  | { readonly is: 'policy'; readonly policy: HostPolicy }
  | { readonly is: 'broken'; readonly why: string }

/** A policy that names a step which no longer exists must not block all others. */
const RETIRED_STEPS: readonly string[] = ['k3s.repair-settings']

const findUnknownName = (policy: HostPolicy): string | null => {
  const { allow_types = [], deny_types = [], classes = {} } = policy
  const option = policy.deny_options?.find((name) => !isDeniableName(name))
  if (option !== undefined) return `there is no k3s option called ${option} that a spec can set`
  const kind = [...allow_types, ...deny_types].find(
    (name) => !isStepKind(name) && !RETIRED_STEPS.includes(name),
  )
  if (kind !== undefined) return `there is no step called ${kind}`
  const unknownClass = Object.keys(classes).find((name) => !CLASSES.some((one) => one === name))
  return unknownClass === undefined ? null : `there is no class called ${unknownClass}`
}

/**
 * Validates the contents of /etc/drover/policy.json. An unknown step kind, class or option marks the file as
 * broken, so that a typo can't allow anything.
 */
export const parseHostPolicy = (value: unknown): PolicyFile => {
  const read = PolicySchema.safeParse(value)
  if (!read.success)
    return {
      is: 'broken',
      why: read.error.issues.map((issue) => `${issue.path.join('.')}: ${issue.message}`).join('; '),
    }
  const why = findUnknownName(read.data)
  return why === null ? { is: 'policy', policy: read.data } : { is: 'broken', why }
}

/** The reason that a step is not allowed to run. */
export type PolicyDenial = { readonly code: ErrorCode; readonly message: string }
/** The input to a policy check: the step, the policy file, and whether the VETO file exists. */
export type PolicyRequest = {
  readonly kind: string
  readonly class: StepClass
  readonly file: PolicyFile
  readonly veto: boolean
  /** What the step writes for k3s, if anything. */
  readonly settings?: StepSettings | null
}

const deniedOptionsReason = (
  { settings }: PolicyRequest,
  { deny_options = [] }: HostPolicy,
): string | null => {
  const denied = settings ? deniedOptionsIn(deny_options, settings) : []
  return denied.length === 0 ? null : `deny_options denies ${denied.join(', ')}`
}

/** Denying a step also denies a newer one that would achieve the same, such as handing out cluster-admin. */
const ALSO_DENIED_BY: Readonly<Record<string, string>> = {
  'binary.prepare': 'binary.install',
  'kubeconfig.issue': 'kubeconfig.read',
  'packages.add': 'packages.install',
}

const denialReason = (request: PolicyRequest, policy: HostPolicy): string | null => {
  const implied = ALSO_DENIED_BY[request.kind]
  const denied = policy.deny_types?.find((kind) => kind === request.kind || kind === implied)
  if (denied !== undefined) return `deny_types includes ${denied}`
  if (policy.allow_types !== undefined && !policy.allow_types.includes(request.kind))
    return `allow_types doesn't include ${request.kind}`
  const value = policy.classes?.[request.class] ?? 'allow'
  return value === 'allow' ? null : `class ${request.class} is ${JSON.stringify(value)}`
}

/**
 * Returns why the host's policy denies a step, or null if it may run. If the policy has a setting for the
 * step's class, it must be `allow`. While the policy file is broken or /etc/drover/VETO exists, only
 * read-only (`observe`) steps may run.
 */
export const evaluatePolicy = (request: PolicyRequest): PolicyDenial | null => {
  const changes = request.class !== 'observe'
  if (changes && request.veto) return { code: 'order.veto', message: 'the file /etc/drover/VETO exists' }
  if (request.file.is === 'none') return null
  if (request.file.is === 'broken') {
    return changes
      ? { code: 'order.policy', message: `/etc/drover/policy.json can't be trusted: ${request.file.why}` }
      : null
  }
  const why = denialReason(request, request.file.policy) ?? deniedOptionsReason(request, request.file.policy)
  return why === null ? null : { code: 'order.policy', message: `/etc/drover/policy.json: ${why}` }
}

const SSH_PORT = 22

/**
 * Returns the loopback port of a relay's target, or why the host denies it. The API is allowed unless the
 * policy turns it off, and sshd only if the policy turns it on.
 */
export const relayPortOf = (
  target: RelayTarget,
  { file, veto }: Pick<PolicyRequest, 'file' | 'veto'>,
): { readonly port: number } | { readonly denial: string } => {
  if (veto) return { denial: 'the file /etc/drover/VETO exists' }
  if (file.is === 'broken') return { denial: `/etc/drover/policy.json can't be trusted: ${file.why}` }
  const relay = (file.is === 'policy' ? file.policy.relay : undefined) ?? {}
  if (target === 'api')
    return relay.api === false
      ? { denial: '/etc/drover/policy.json sets relay.api to false' }
      : { port: API_PORT }
  return relay.ssh === true
    ? { port: relay.ssh_port ?? SSH_PORT }
    : { denial: "/etc/drover/policy.json doesn't set relay.ssh to true" }
}
