import { nullOnCliError } from '../cli-error.ts'
import { createClient } from './client.ts'
import type { FailoverHooks } from './failover.ts'
import type { Profile } from './profile.ts'

type Hooks = Pick<FailoverHooks, 'err' | 'sleep'> & { readonly save: (profile: Profile) => void }

/**
 * Verifies a candidate successor and returns its profile. The candidate must have the profile's coordinator
 * key, accept the profile's token, and not have been replaced itself.
 */
const verify = async (candidate: Profile, { err, sleep }: Hooks): Promise<Profile | null> => {
  let profile = candidate
  const update = (next: Profile): void => void (profile = next)
  const client = createClient(candidate, { err, sleep, onPinChange: update, onUrlsChange: update })
  if ((await client.call('health.read')).status !== 'ok') return null
  await client.call('access.own')
  return profile
}

/**
 * Creates the hook that finds the successor of a replaced coordinator. The search runs at most once per
 * command.
 */
export const createSuccessorFinder = (hooks: Hooks): NonNullable<FailoverHooks['onReplaced']> => {
  const find = async (
    { urls: _outdated, ...old }: Profile,
    urls: readonly string[],
  ): Promise<Profile | null> => {
    for (const url of urls) {
      const profile = await verify({ ...old, url }, hooks).catch(nullOnCliError)
      if (profile === null) continue
      hooks.save(profile)
      hooks.err(`The coordinator at ${old.url} has been replaced. Your profile now uses the one at ${url}.\n`)
      return profile
    }
    const [url = 'https://ADDRESS:8443'] = urls
    hooks.err(
      `warning: the coordinator at ${old.url} has been replaced, so what it reports is out of date. To use the new one: drover recovery connect ${url}\n`,
    )
    return null
  }
  let successor: Promise<Profile | null> | undefined
  return (profile, urls) => (successor ??= find(profile, urls))
}
