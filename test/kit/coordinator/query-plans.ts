import type { KyselyPlugin, RootOperationNode } from 'kysely'
import type { Db } from '../../../packages/coordinator/src/store/db.ts'

/** Runs `work` and returns SQLite's query plan for each of its queries, with one line per table read. */
export const queryPlans = async (db: Db, work: (db: Db) => Promise<unknown>): Promise<string[]> => {
  const queries: { readonly node: RootOperationNode; readonly queryId: { readonly queryId: string } }[] = []
  const plugin: KyselyPlugin = {
    transformQuery: ({ node, queryId }) => {
      queries.push({ node, queryId })
      return node
    },
    transformResult: async ({ result }) => result,
  }
  await work(db.withPlugin(plugin))
  const lines: string[] = []
  for (const { node, queryId } of queries) {
    const compiled = db.getExecutor().compileQuery(node, queryId)
    const { rows } = await db.executeQuery<{ readonly detail: string }>({
      ...compiled,
      sql: `explain query plan ${compiled.sql}`,
    })
    lines.push(...rows.map(({ detail }) => detail))
  }
  return lines
}
