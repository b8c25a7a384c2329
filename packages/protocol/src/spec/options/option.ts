import type { Role } from '../../view.ts'

/** A k3s option's value type. A `list` option may be repeated. */
export type K3sOptionType = 'bool' | 'int' | 'string' | 'list'

/** A k3s option: the roles that accept it, its type and its allowed values. */
export type K3sOption = {
  readonly on: Role | 'both'
  readonly type: K3sOptionType
  /** The only allowed values. */
  readonly choices?: readonly string[]
  /** The pattern that a value must match, and its description for error messages. */
  readonly form?: {
    readonly pattern: RegExp
    readonly text: string
    /** An extra check that a pattern can't express. */
    readonly fits?: (word: string) => boolean
  }
  /** An example value, for options whose type or choices don't provide one. */
  readonly example?: string
  /** The allowed `flag=value` pairs, as a map from each flag to the pattern of its value. */
  readonly args?: Readonly<Record<string, RegExp>>
}

/** k3s options by name, without the leading dashes. */
export type K3sOptionTable = Readonly<Record<string, K3sOption>>
