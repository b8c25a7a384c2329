import type { TokenRevocation } from '../resources/token.ts'

export const formatTokenName = ({ id, kind, name, role }: TokenRevocation['others'][number]): string =>
  kind === 'join' ? `${id}, a join token that ${name} has created` : `${id}, the ${role} token of ${name}`
