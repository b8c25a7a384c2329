import type { Io } from '../io.ts'
import { formatAccess } from '../queries/current-token.ts'
import { profilePath, writeProfile } from '../client/profile.ts'

/** Replaces the profile's API token. The new token is saved before the old one is revoked. */
export const rotateToken = async (io: Io): Promise<void> => {
  const oldClient = io.client()
  const { token, access } = await oldClient.call('access.rotate')
  writeProfile({ ...io.profile(), token })
  await oldClient.call('access.end')
  io.out(
    `Your profile in ${profilePath()} has a new token (${formatAccess(access, io.now())}); the old one no longer works.\n`,
  )
}
