import { type Command, Option } from 'commander'
import type * as z from 'zod'
import { DroverError } from '@drover/protocol'
import {
  DEFAULT_TARGET_RETENTION,
  NewTargetSchema,
  s3AddressFromEnv,
  type S3Credentials,
  s3CredentialsFrom,
  type TargetChange,
  TargetChangeSchema,
  targetKindOf,
} from '@drover/protocol/backups'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { nameArgument } from './arguments.ts'
import { readOptionFile } from './read-text.ts'

const RULES = ['Last', 'Hourly', 'Daily', 'Weekly', 'Monthly'] as const

export type TargetOptions = Partial<
  Readonly<
    Record<'endpoint' | 'region' | 'addressing' | 'caFile' | 'credentialsFile' | 'lockMode', string> &
      Record<'bandwidth' | 'lockDays' | `keep${(typeof RULES)[number]}`, number> &
      Record<'credentialsFromEnv' | 'allClusters', true> & { cluster: readonly string[] }
  >
>

const parseCount = (text: string): number => {
  if (/^\d{1,6}$/.test(text)) return Number(text)
  throw new CliError(2, `${JSON.stringify(text)} isn't a whole number`)
}

/** Converts `5MB/s`, `500KiB` or `40Mbit/s` to bytes per second. `Mb` and a bare `M` could mean either unit. */
const parseBandwidth = (text: string): number => {
  if (text === '0') return 0
  const [, amount, prefix = '', binary, unit] =
    /^(\d+(?:\.\d+)?) ?([kKmMgG])(i)?(B|bit|bps)(?:\/s)?$/.exec(text) ?? []
  if (unit === undefined)
    throw new CliError(2, `${JSON.stringify(text)} isn't a bandwidth: use 5MB/s or 40Mbit/s`)
  const factor = (binary === undefined ? 1000 : 1024) ** ('kmg'.indexOf(prefix.toLowerCase()) + 1)
  return Math.ceil((Number(amount) * factor) / (unit === 'B' ? 1 : 8))
}

/** Declares the options that say how to reach a bucket. */
export const addBucketOptions = (command: Command): Command =>
  command
    .option('--endpoint <url>', 'the S3 server; HTTPS unless it starts with http:// (default: Amazon S3)')
    .option('--region <region>', 'its region (default: us-east-1)')
    .option(
      '--credentials-file <file>',
      'a file with the S3 keys, or - for standard input (except for an update, the default is the AWS_* variables)',
    )
    .option('--ca-file <file>', "the certificate of the server's private CA")
    .addOption(
      new Option('--addressing <style>', 'whether the bucket is in the path or the host name').choices([
        'path',
        'virtual',
      ]),
    )

/** Declares the options that `add` and `update` share. */
export const addTargetOptions = (command: Command): Command => {
  addBucketOptions(command)
    .option('--bandwidth <rate>', 'limit for uploads, such as 5MB/s or 40Mbit/s; 0 for none', parseBandwidth)
    .option(
      '--lock-days <days>',
      "protect each backup with object lock; 0 for the bucket's default",
      parseCount,
    )
    .addOption(
      new Option('--lock-mode <mode>', 'mode of that lock (default: governance)').choices([
        'governance',
        'compliance',
      ]),
    )
    .option(
      '--cluster <name>',
      "upload only this cluster's backups, and the coordinator's; can be repeated",
      (text: string, before: readonly string[]) => [...before, ...text.split(',').map(nameArgument)],
      [],
    )
  for (const rule of RULES.map((name) => name.toLowerCase() as Lowercase<typeof name>))
    command.option(
      `--keep-${rule} <count>`,
      `how many ${rule === 'last' ? 'of the newest' : rule} backups to keep (default: ${String(DEFAULT_TARGET_RETENTION[rule] ?? 0)})`,
      parseCount,
    )
  return command
}

const readCredentials = async (io: Io, file: string | undefined): Promise<S3Credentials> => {
  const text = file === undefined ? null : file === '-' ? await io.readInput() : readOptionFile(file)
  try {
    return s3CredentialsFrom(text, process.env)
  } catch (error) {
    if (!(error instanceof DroverError)) throw error
    throw new CliError(2, error.message, {
      remedy:
        text === null ? '' : 'The file needs two lines: AWS_ACCESS_KEY_ID=… and AWS_SECRET_ACCESS_KEY=…',
    })
  }
}

const lockOf = ({ lockDays, lockMode }: TargetOptions) => {
  if (lockMode !== undefined && !lockDays) throw new CliError(2, '--lock-mode needs --lock-days')
  if (lockDays === undefined) return undefined
  return lockDays === 0 ? null : { days: lockDays, mode: lockMode ?? 'governance' }
}

const clustersOf = ({ cluster = [], allClusters }: TargetOptions) => {
  if (allClusters === undefined) return cluster.length === 0 ? undefined : cluster
  if (cluster.length > 0) throw new CliError(2, 'use either --cluster or --all-clusters')
  return null
}

const withoutUndefined = (fields: object): object =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined))

const settingsOf = async (io: Io, options: TargetOptions): Promise<object> => {
  const { endpoint, region, addressing, caFile, credentialsFile, credentialsFromEnv, bandwidth } = options
  const retention = withoutUndefined(
    Object.fromEntries(RULES.map((rule) => [rule.toLowerCase(), options[`keep${rule}`]])),
  )
  return withoutUndefined({
    endpoint,
    region,
    addressing,
    ca: caFile && readOptionFile(caFile),
    credentials: (credentialsFile ?? credentialsFromEnv) && (await readCredentials(io, credentialsFile)),
    bandwidth: bandwidth === 0 ? null : bandwidth,
    lock: lockOf(options),
    clusters: clustersOf(options),
    retention: Object.keys(retention).length === 0 ? undefined : retention,
  })
}

const OPTION_NAMES: Readonly<Record<string, string>> = {
  url: 'the URL',
  ca: '--ca-file',
  'lock-days': '--lock-days',
}

const parseOrThrow = <T>(schema: z.ZodType<T>, fields: object): T => {
  const { data, error } = schema.safeParse(fields)
  if (data !== undefined) return data
  const { path = [], message = '' } = error?.issues[0] ?? {}
  const field = path.join('-').replace('retention', 'keep')
  throw new CliError(2, `${OPTION_NAMES[field] ?? `--${field}`}: ${message}`)
}

export const newTargetOf = async (
  io: Io,
  target: { readonly name: string; readonly url: string },
  options: TargetOptions,
) => {
  if (targetKindOf(target.url) !== 's3')
    return parseOrThrow(NewTargetSchema, { ...target, ...(await settingsOf(io, options)) })
  const settings = await settingsOf(io, { ...options, credentialsFromEnv: true })
  return parseOrThrow(NewTargetSchema, { ...target, ...s3AddressFromEnv(process.env), ...settings })
}

export const targetChangeOf = async (io: Io, options: TargetOptions): Promise<TargetChange> => {
  const settings = await settingsOf(io, options)
  if (Object.keys(settings).length === 0)
    throw new CliError(
      2,
      'nothing to change: add an option, such as --credentials-file FILE or --keep-daily 14',
    )
  return parseOrThrow(TargetChangeSchema, settings)
}
