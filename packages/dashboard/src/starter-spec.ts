import { SPEC_SCHEMA_COMMENT } from '@drover/protocol/summary'

export const starterSpec = (name: string, free: readonly string[]): string => {
  const servers = free.length >= 3 ? 3 : 1
  const agents = free.slice(servers, servers + 9)
  return `${SPEC_SCHEMA_COMMENT}
cluster: ${name}
k3s:
  version: stable
servers:
  names: [${free.slice(0, servers).join(', ')}]
${agents.length === 0 ? '' : `agents:\n  names: [${agents.join(', ')}]\n`}`
}
