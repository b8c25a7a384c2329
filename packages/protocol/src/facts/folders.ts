import * as z from 'zod'
import { k3sFoldersShape } from '../k3s/folders.ts'
import { defineFact } from './define-fact.ts'

/** The folders that `folders.link` has prepared on the host. */
export const k3sFoldersFact = defineFact({
  schema: z.lazy(() => z.strictObject(k3sFoldersShape())),
  bare: {},
})
