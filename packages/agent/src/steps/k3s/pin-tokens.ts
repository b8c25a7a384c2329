import type { Role } from '@drover/protocol'
import { toSecureToken } from '../../core/k3s/install/token.ts'
import type { HostWriter } from '../../host/host.ts'
import { tokenFiles } from '../../host/read/tokens.ts'

/** Sets or removes the CA hash in a role's token files. The credentials stay the same, and nothing restarts. */
export const pinTokens = async (host: HostWriter, role: Role, ca: string | null): Promise<void> => {
  for (const { path, user } of tokenFiles(role)) {
    const text = await host.files.text(path)
    const wanted = text === null ? null : toSecureToken(text, user, ca)
    if (wanted !== null && wanted !== text) await host.files.write(path, wanted, 0o600)
  }
}
