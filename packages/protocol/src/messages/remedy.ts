import { fillTemplate, type TemplateArgs } from './fill-template.ts'

/** The commands that the status advises, by their words after `drover`. */
export type RemedyKind =
  | 'apply'
  | 'backup verify'
  | 'cancel'
  | 'etcd defrag'
  | 'reboot'
  | 'replace host'
  | 'restore'
  | 'resume'
  | 'retry'
  | 'rotate'
  | 'snapshot create'
  | 'upgrade os'
  | 'volume backup'
  | 'volume move'
  | 'volume restore'

/** A command that fixes a problem. In a catalog, its arguments are templates such as `{host}`. */
export type Remedy = { readonly kind: RemedyKind; readonly args: readonly string[] }

export const createRemedy = (kind: RemedyKind, ...args: readonly string[]): Remedy => ({ kind, args })

/** Returns one command line that runs these commands in turn. */
export const formatRemedies = (remedies: readonly Remedy[]): string =>
  remedies.map(({ kind, args }) => ['drover', kind, ...args].join(' ')).join(' && ')

/** The message arguments in which a coordinator says what it found when it tried a remedy. */
export type RemedyTrial = {
  /** The commands that must run first. */
  readonly prerequisite?: string
  /** The command that works in its place. */
  readonly remedy?: string
  /** What a person must do first. The remedy is then left out. */
  readonly obstacle?: string
}

export const fillRemedy = ({ kind, args: words }: Remedy, args: TemplateArgs): Remedy => ({
  kind,
  args: words.map((word) => fillTemplate(word, args)),
})

/** The remedy of a message. */
export type Advice = {
  /** What `{remedy}` stands for. */
  readonly remedy?: Remedy
  /** A last clause, for a remedy that only some users need. It is left out if the remedy has an obstacle. */
  readonly orElse?: string
}

/** Fills in a template that may have `{remedy}`. `args` may include those of a `RemedyTrial`. */
export const fillAdvice = (template: string, advice: Advice | undefined, args: TemplateArgs): string => {
  if (advice?.remedy === undefined) return fillTemplate(template, args)
  const { obstacle, prerequisite, remedy = formatRemedies([fillRemedy(advice.remedy, args)]) } = args
  const { orElse } = advice
  if (obstacle !== undefined) return orElse === undefined ? `first ${obstacle}` : fillTemplate(template, args)
  return fillTemplate(`${template}${orElse ?? ''}`, {
    ...args,
    remedy: prerequisite === undefined ? remedy : `${prerequisite} && ${remedy}`,
  })
}

export const APPLY: Remedy = { kind: 'apply', args: ['{cluster}'] }
export const RESTORE_LATEST: Remedy = { kind: 'restore', args: ['{cluster}', '--latest'] }
export const RESTORE_WITHOUT: Remedy = {
  kind: 'restore',
  args: ['{cluster}', '--latest', '--without', '{without}'],
}
export const TAKE_SNAPSHOT: Remedy = { kind: 'snapshot create', args: ['{cluster}'] }
export const REPLACE_HOST: Remedy = { kind: 'replace host', args: ['{host}'] }
