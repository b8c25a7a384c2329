/** What a cluster was last given by its template. Only an approval of that template changes it. */
export type TemplateRef = {
  readonly name: string
  readonly revision: number
  /** What each placeholder stood for. */
  readonly values: Readonly<Record<string, string>>
  /** The revisions of the shared secrets that the cluster may have. */
  readonly secrets: Readonly<Record<string, number>>
  /** A user has applied another spec since. */
  readonly isEdited?: true
}
