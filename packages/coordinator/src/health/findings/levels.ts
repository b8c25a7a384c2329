import { createMessage, type Finding, type HostId, type Message, type MessageCode } from '@drover/protocol'
import { finding } from '../../core/planner/finding.ts'

export const notice = (code: MessageCode, args?: Message['args'], on?: readonly HostId[]): Finding =>
  finding('note', createMessage(code, args), on)

export const warning = (code: MessageCode, args?: Message['args'], on?: readonly HostId[]): Finding =>
  finding('asks', createMessage(code, args), on)
