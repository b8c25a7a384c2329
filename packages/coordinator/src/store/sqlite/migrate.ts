import { DroverError } from '@drover/protocol'
import { MIGRATIONS } from './migrations/index.ts'
import { backupTo, type Source } from './backup.ts'

/**
 * Records, once, the schema version that migrations started from. At version 0, the table only exists after
 * the first migration.
 */
const keepFirstSchema = (raw: Source['raw'], version: number): void => {
  raw.prepare("INSERT OR IGNORE INTO setting (key, value) VALUES ('first-schema', ?)").run(String(version))
}

/**
 * Applies the pending migrations, each atomically with its version number. An existing database is backed up
 * first.
 */
export const migrate = async (
  source: Source,
  about: { readonly file: string; readonly fresh: boolean; readonly now: number },
): Promise<void> => {
  const { raw } = source
  const version = raw.pragma('user_version', { simple: true }) as number
  if (version > MIGRATIONS.length) {
    throw new DroverError(
      'internal',
      `${about.file} was written by a newer version of Drover (schema ${String(version)}): install that version`,
    )
  }
  if (version === MIGRATIONS.length) return
  if (!about.fresh)
    await backupTo(source, `${about.file}.before-${String(MIGRATIONS.length)}-${String(about.now)}`)
  for (const [index, sql] of MIGRATIONS.entries()) {
    raw
      .transaction(() => {
        if ((raw.pragma('user_version', { simple: true }) as number) > index) return
        if (index > 0) keepFirstSchema(raw, index)
        raw.exec(sql)
        keepFirstSchema(raw, index)
        raw.pragma(`user_version = ${String(index + 1)}`)
      })
      .immediate()
  }
}
