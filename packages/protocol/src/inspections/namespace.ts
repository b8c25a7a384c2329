import * as z from 'zod'
import { NamespaceNameSchema } from '../volumes/namespace.ts'

/** The report is null if the namespace doesn't exist. */
export const NAMESPACE = {
  params: z.strictObject({ namespace: NamespaceNameSchema }),
  report: z.strictObject({ createdAt: z.int(), isTerminating: z.boolean() }).nullable(),
} as const
