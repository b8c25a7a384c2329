import { fillTemplate, type TemplateArgs } from './fill-template.ts'

/** The commands that Drover advises, by their words after `drover`. */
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

/** One argument may hold several words, such as a list of hosts. */
export const fillRemedy = ({ kind, args: words }: Remedy, args: TemplateArgs): Remedy =>
  createRemedy(kind, ...fillTemplate(words.join(' '), args).split(' '))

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

export const APPLY = createRemedy('apply', '{cluster}')
/** Only the user knows where the file is. */
export const APPLY_FILE = createRemedy('apply', '-f', 'SPEC')
export const RETRY = createRemedy('retry', '{run}')
export const CANCEL = createRemedy('cancel', '{run}')
export const RESTORE_LATEST = createRemedy('restore', '{cluster}', '--latest')
export const RESTORE_WITHOUT = createRemedy('restore', '{cluster}', '--latest', '--without', '{without}')
export const TAKE_SNAPSHOT = createRemedy('snapshot create', '{cluster}')
export const REPLACE_HOST = createRemedy('replace host', '{host}')
