import * as z from 'zod'
import { AddonWithPackagesSchema } from '../k3s/packages.ts'
import { defineFact } from './define-fact.ts'

/** The add-ons whose OS packages are missing on the host and can be installed by its Drover agent. */
export const installablePackagesFact = defineFact({
  schema: z.lazy(() => z.array(AddonWithPackagesSchema).max(16).readonly()),
  bare: [],
})
