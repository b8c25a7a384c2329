import * as z from 'zod'
import { managedLabelsOf, LabelledNodeSchema } from './managed-labels.ts'
import { parseJsonAs } from '../../parse/json.ts'

const PageSchema = z.lazy(() =>
  z.object({
    metadata: z.object({ continue: z.string().default('') }).prefault({}),
    items: z.array(LabelledNodeSchema),
  }),
)

/**
 * One page of Node names with their Drover-managed labels and taints, and the continue token for the next
 * page.
 */
export type ManagedLabelsPage = {
  readonly nodes: readonly (readonly [name: string, given: readonly string[]])[]
  readonly next: string
}

/** Parses one page of a full Node list. Returns null if it is invalid. */
export const parseManagedLabelsPage = (text: string): ManagedLabelsPage | null => {
  const page = parseJsonAs(PageSchema, text)
  if (page === null) return null
  return {
    nodes: page.items.map((node) => [node.metadata.name, managedLabelsOf(node)]),
    next: page.metadata.continue,
  }
}
