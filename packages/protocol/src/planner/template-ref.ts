/**
 * The template revision and values that were last applied to a cluster. This record changes only when that
 * template is approved again.
 */
export type TemplateRef = {
  readonly name: string
  readonly revision: number
  /** The value that replaced each placeholder. */
  readonly values: Readonly<Record<string, string>>
  /** The revision of each shared secret of the template that the cluster may use. */
  readonly secrets: Readonly<Record<string, number>>
  /** Set if a user has applied another spec to the cluster since the template was applied. */
  readonly isEdited?: true
}
