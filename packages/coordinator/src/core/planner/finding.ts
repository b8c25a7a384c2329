import type { Finding, HostId, Message } from '@drover/protocol'

export const finding = (level: Finding['level'], message: Message, on: readonly HostId[] = []): Finding => ({
  level,
  said: message,
  on,
})
