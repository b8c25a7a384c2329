import { explaining } from './explain-error.ts'
import { parsePostgresUrl } from './parse-url.ts'
import { openSession } from './session.ts'

const FOREIGN_TABLES = `select relname::text as name from pg_class
  where relkind in ('r', 'p') and pg_table_is_visible(oid) and relnamespace <> 'pg_catalog'::regnamespace
    and oid not in (select objid from pg_depend where deptype = 'e') and to_regclass('drover_schema') is null
  order by name`

/**
 * Lists the tables in a database that Drover hasn't used yet, leaving out tables that belong to extensions.
 * The database isn't modified.
 */
export const readForeignTables = async (url: string): Promise<string[]> => {
  const target = parsePostgresUrl(url)
  await using session = await explaining(target, openSession(target))
  const { rows } = await explaining(target, session.query<{ name: string }>(FOREIGN_TABLES))
  return rows.map(({ name }) => name)
}
