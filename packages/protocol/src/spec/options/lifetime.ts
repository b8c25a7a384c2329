/** The minor versions of Kubernetes 1.x in which a name was added, locked to one value and removed. */
export type Lifetime = {
  /** Absent if the name already exists in v1.28, the oldest version that Drover manages. */
  readonly added?: number
  readonly locked?: { readonly since: number; readonly to: boolean }
  readonly removed?: number
}

const NAME_WITH_LIFETIME = /^(.+?)(?:\+(\d\d))?(?:([=!])(\d\d))?(?:-(\d\d))?$/

/**
 * Reads a table of names, separated by spaces. After a name, `+30` means added in v1.30, `=33` locked to true
 * and `!33` to false since v1.33, and `-36` removed in v1.36.
 */
export const parseLifetimes = (table: string): ReadonlyMap<string, Lifetime> =>
  new Map(
    table
      .trim()
      .split(/\s+/)
      .map((entry) => {
        const [, name = '', added, sign, locked, removed] = NAME_WITH_LIFETIME.exec(entry) ?? []
        const lifetime: Lifetime = {
          ...(added === undefined ? {} : { added: Number(added) }),
          ...(locked === undefined ? {} : { locked: { since: Number(locked), to: sign === '=' } }),
          ...(removed === undefined ? {} : { removed: Number(removed) }),
        }
        return [name, lifetime]
      }),
  )
