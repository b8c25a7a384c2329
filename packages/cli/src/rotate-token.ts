import type { Io } from './io.ts'
import { accessText } from './own-access.ts'
import { profilePath, writeProfile } from './profile.ts'

/** Replaces the profile's API token. The new token is saved before the old one is revoked. */
export const rotateToken = async (io: Io): Promise<void> => {
  const before = io.client()
  const { token, access } = await before.call('access.rotate')
  writeProfile({ ...io.profile(), token })
  await before.call('access.end')
  io.out(
    `Your profile in ${profilePath()} has a new token (${accessText(access, io.now())}); the old one no longer works.\n`,
  )
}
