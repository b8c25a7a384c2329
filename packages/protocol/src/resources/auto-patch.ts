import * as z from 'zod'
import { TimeSchema } from '../base/ids.ts'
import { MessageSchema } from '../message.ts'

/** The spec's `upgrade.autoPatch`, if it is on. */
export const AutoPatchSpecSchema = z.strictObject({
  after: z
    .string()
    .regex(/^(?:0|[1-9][0-9]{0,2})[hd]$/, 'must be hours or days, such as 12h or 7d')
    .default('7d')
    .describe('how long Drover waits after it has first seen a release, such as 12h or 7d'),
})

type WithAutoPatch = {
  readonly upgrade?: { readonly autoPatch?: false | { readonly after: string } | undefined } | undefined
}

/** Returns how long a patch release waits before it is installed, or null if the spec installs none. */
export const autoPatchDelayMs = ({ upgrade }: WithAutoPatch): number | null => {
  if (upgrade?.autoPatch === undefined || upgrade.autoPatch === false) return null
  const { after } = upgrade.autoPatch
  return Number.parseInt(after, 10) * (after.endsWith('d') ? 86_400_000 : 3_600_000)
}

export const wantsAutoPatch = (spec: WithAutoPatch): boolean => autoPatchDelayMs(spec) !== null

/** What `upgrade.autoPatch` does next for a cluster. */
export const AutoPatchStatusSchema = z.strictObject({
  state: z
    .enum(['unknown', 'current', 'waiting', 'due', 'blocked', 'installing', 'stopped', 'skipped'])
    .describe(
      'unknown: the channel has no usable answer; due: it waits for its turn in a rollout; skipped: the release was rolled back or cancelled',
    ),
  channel: z.string().describe('the minor version that the cluster follows, such as v1.36'),
  version: z.string().nullable().describe('the release that the state is about'),
  since: TimeSchema.nullable().describe('when Drover first saw that release'),
  installAt: TimeSchema.nullable().describe('while it is waiting: when its installation starts'),
  message: MessageSchema,
})
export type AutoPatchStatus = z.infer<typeof AutoPatchStatusSchema>
