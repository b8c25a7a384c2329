import * as z from 'zod'
import { defineFactWithView } from './define-fact.ts'

/**
 * A fingerprint of the copies of backups on the host, or null if it has none. When it changes, the
 * coordinator asks for their list. No plan depends on it.
 */
export const backupCopiesFact = defineFactWithView({
  schema: z.lazy(() => z.string().max(64).nullable()),
  bare: null,
  view: (): null => null,
})
