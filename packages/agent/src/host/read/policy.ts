import { DROVER_LAYOUT, normalizePastedJson, parseStrictJson } from '@drover/protocol'
import { decodeText } from '@drover/protocol/node'
import { type PolicyFile, parseHostPolicy } from '../../core/policy.ts'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'

const POLICY = absolutePath(DROVER_LAYOUT.policy)

export const readHostPolicy = async (host: HostReader): Promise<PolicyFile> => {
  const stat = await host.files.stat(POLICY)
  if (stat === null) return { is: 'none' }
  if (stat.kind !== 'file') return { is: 'broken', why: "it isn't a regular file" }
  if (stat.uid !== 0 || (stat.mode & 0o022) !== 0)
    return { is: 'broken', why: 'it must belong to root, and no one else may be able to write to it' }
  if (stat.bytes > 65_536) return { is: 'broken', why: 'it is larger than 64 KiB' }
  const text = decodeText((await host.files.read(POLICY)) ?? new Uint8Array())
  const written = parseStrictJson(text)
  const parsed = written.ok ? written : parseStrictJson(normalizePastedJson(text))
  if (parsed.ok) return parseHostPolicy(parsed.value)
  return {
    is: 'broken',
    why: `line ${String(text.slice(0, parsed.at).split('\n').length)}: ${parsed.reason}`,
  }
}
