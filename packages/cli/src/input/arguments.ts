import { ClaimNameSchema, NamespaceNameSchema } from '@drover/protocol/volumes'
import { InvalidArgumentError, Option } from 'commander'
import { NameSchema, SnapshotNameSchema } from '@drover/protocol'
import type * as z from 'zod'
import { CliError } from '../cli-error.ts'

/** Creates a parser for an argument. An invalid value is a usage error, raised before any request is sent. */
const validatedArgument =
  (schema: z.ZodType<string>, what: string) =>
  (text: string): string => {
    const parsed = schema.safeParse(text)
    if (parsed.success) return parsed.data
    throw new CliError(
      2,
      `${JSON.stringify(text)} isn't a valid ${what}: ${parsed.error.issues[0]?.message ?? ''}`,
    )
  }

export const nameArgument = validatedArgument(NameSchema, 'name')
export const snapshotArgument = validatedArgument(SnapshotNameSchema, 'snapshot name')
export const namespaceArgument = validatedArgument(NamespaceNameSchema, 'namespace')

export const parsePlanId = (text: string): string => {
  if (/^fc-[a-z2-7]{16}$/.test(text)) return text
  throw new CliError(2, `${JSON.stringify(text)} isn't the ID of a plan (fc-…)`, {
    remedy: 'To see the plans that are waiting for approval: drover status',
  })
}

export const parseTokenId = (text: string): string => {
  if (/^[a-z2-7]{10}$/.test(text)) return text
  throw new CliError(2, `${JSON.stringify(text.slice(0, 20))} isn't the ID of a token`, {
    remedy: 'List them with drover get tokens',
  })
}

/** Converts `30m`, `2h` or `1d` to minutes. Anything else is a usage error. */
export const parseDurationMinutes = (text: string): number => {
  const [, digits = '', unit = ''] = /^([1-9][0-9]{0,4})([mhd])$/.exec(text) ?? []
  const factor = { m: 1, h: 60, d: 1440 }[unit]
  if (factor === undefined)
    throw new CliError(2, `${JSON.stringify(text)} isn't a duration: use 30m, 2h or 1d`)
  return Number(digits) * factor
}

/** The `-o text|json` option. Every command gets it, so add it only to give it another description. */
export const outputOption = (description = 'output format'): Option =>
  new Option('-o, --output <format>', description).choices(['text', 'json']).default('text')

export const claimArgument = (text: string): string => {
  const issue = ClaimNameSchema.safeParse(text).error?.issues[0]
  if (issue !== undefined) throw new InvalidArgumentError(`It ${issue.message}.`)
  return text
}
