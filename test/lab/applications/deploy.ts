import type { Laptop } from '../drover/laptop.ts'
import type { Lab } from '../lab.ts'
import { type Applications, checkApplications } from './check.ts'
import { createClient } from './client.ts'
import { installApplications } from './user-tools.ts'

/**
 * Installs the applications with their volumes on `node`. Throws unless they pass the check, so that a later
 * failure is the operation's.
 */
export const deployApplications = async (
  { lab, laptop }: { readonly lab: Lab; readonly laptop: Laptop },
  node: string,
): Promise<Applications> => {
  await installApplications(laptop, node)
  const applications = { lab, laptop, client: createClient(lab.admin) }
  const problems = await checkApplications(applications)
  if (problems.length > 0) throw new Error(`the new applications don't work:\n${problems.join('\n')}`)
  return applications
}
