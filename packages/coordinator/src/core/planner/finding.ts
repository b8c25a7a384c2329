import { createMessage, type Finding, type HostId, type Message, type PlannerInput } from '@drover/protocol'
import { hostNameOf } from './cluster-state/names.ts'

export const finding = (level: Finding['level'], message: Message, on: readonly HostId[] = []): Finding => ({
  level,
  said: message,
  on,
})

/** A broken invariant that concerns one host, whose name becomes the message's argument `host`. */
export const violation = (input: PlannerInput, id: HostId, { code, args }: Message): Finding =>
  finding('fatal', createMessage(code, { host: hostNameOf(input, id), ...args }), [id])
