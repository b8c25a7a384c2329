import { type ErrorCode, isStepKind, type StepClass } from '@drover/protocol'
import * as z from 'zod'

const CLASSES: readonly StepClass[] = ['observe', 'prepare', 'disrupt', 'membership', 'destroy']

const PolicySchema = z.strictObject({
  version: z.literal(1),
  classes: z.record(z.string(), z.string()).optional(),
  allow_types: z.array(z.string()).optional(),
  deny_types: z.array(z.string()).optional(),
})
/** The host's local policy, which limits the steps that the coordinator may run there. */
export type Policy = z.infer<typeof PolicySchema>

/** The result of reading the policy file. A `broken` file blocks every step that changes the host. */
export type PolicyFile =
  | { readonly is: 'none' }
  | { readonly is: 'policy'; readonly policy: Policy }
  | { readonly is: 'broken'; readonly why: string }

const unknownName = ({ allow_types = [], deny_types = [], classes = {} }: Policy): string | null => {
  const kind = [...allow_types, ...deny_types].find((name) => !isStepKind(name))
  if (kind !== undefined) return `there is no step called ${kind}`
  const odd = Object.keys(classes).find((name) => !CLASSES.some((one) => one === name))
  return odd === undefined ? null : `there is no class called ${odd}`
}

/**
 * Validates the contents of /etc/drover/policy.json. An unknown step kind or class marks the file as broken,
 * so that a typo can't allow anything.
 */
export const readPolicy = (value: unknown): PolicyFile => {
  const read = PolicySchema.safeParse(value)
  if (!read.success)
    return {
      is: 'broken',
      why: read.error.issues.map((issue) => `${issue.path.join('.')}: ${issue.message}`).join('; '),
    }
  const why = unknownName(read.data)
  return why === null ? { is: 'policy', policy: read.data } : { is: 'broken', why }
}

/** The reason that a step is not allowed to run. */
export type Denial = { readonly code: ErrorCode; readonly message: string }
/** The input to a policy check: the step, the policy file, and whether the VETO file exists. */
export type Asked = {
  readonly kind: string
  readonly class: StepClass
  readonly file: PolicyFile
  readonly veto: boolean
}

const policyDenial = (asked: Asked, policy: Policy): string | null => {
  if (policy.deny_types?.includes(asked.kind) === true) return `deny_types includes ${asked.kind}`
  if (policy.allow_types !== undefined && !policy.allow_types.includes(asked.kind))
    return `allow_types doesn't include ${asked.kind}`
  const value = policy.classes?.[asked.class] ?? 'allow'
  return value === 'allow' ? null : `class ${asked.class} is ${JSON.stringify(value)}`
}

/**
 * Returns why a step is denied, or null if it may run. Any class value other than `allow` denies. A broken
 * policy file or a VETO file blocks every class except `observe`.
 */
export const judge = (asked: Asked): Denial | null => {
  const changes = asked.class !== 'observe'
  if (changes && asked.veto) return { code: 'order.veto', message: 'the file /etc/drover/VETO exists' }
  if (asked.file.is === 'none') return null
  if (asked.file.is === 'broken') {
    return changes
      ? { code: 'order.policy', message: `/etc/drover/policy.json can't be trusted: ${asked.file.why}` }
      : null
  }
  const why = policyDenial(asked, asked.file.policy)
  return why === null ? null : { code: 'order.policy', message: `/etc/drover/policy.json: ${why}` }
}
