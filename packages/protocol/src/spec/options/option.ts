import type { Role } from '../../base/ids.ts'

/** A k3s option's value type. A `list` option may be repeated. */
type K3sOptionType = 'bool' | 'int' | 'string' | 'list'

/** A k3s option: the roles that accept it, its type and its valid values. */
export type K3sOption = {
  readonly on: Role | 'both'
  readonly type: K3sOptionType
  /** The known values. Others are errors, or warnings if `isOpen`. */
  readonly choices?: readonly string[]
  readonly isOpen?: true
  /** The pattern that a value must match, and its description for error messages. */
  readonly form?: {
    readonly pattern: RegExp
    readonly text: string
    /** An extra check that a pattern can't express. */
    readonly fits?: (word: string) => boolean
  }
  /** An example value, for options whose type or choices don't provide one. */
  readonly example?: string
  /** The component that gets the option's items as arguments. */
  readonly component?: string
}

/** k3s options by name, without the leading dashes. */
export type K3sOptionTable = Readonly<Record<string, K3sOption>>
