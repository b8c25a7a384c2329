import type { BackupStatus } from '@drover/protocol/backups'
import { useQuery, usePollingRound } from '../live/page-context.ts'
import { DefinitionList, Section } from './section.tsx'
import { FormattedText } from './text.tsx'

type Query = { readonly cluster: string } | { readonly only: 'coordinator' }

/** Loads the backup status of a cluster or of the coordinator, and again when `cause` changes. */
export const useBackupStatus = (query: Query | null, cause?: unknown): BackupStatus | undefined =>
  useQuery('backup-status.list', query && { query }, `${String(cause)} ${String(usePollingRound(10_000))}`)
    .value?.[0]

export const BackupSection = ({
  title,
  of,
}: {
  readonly title: string
  readonly of: BackupStatus | undefined
}) =>
  of && (
    <Section title={title}>
      <DefinitionList
        facts={of.summary.map(({ label, text }) => [label, <FormattedText>{text}</FormattedText>])}
      />
    </Section>
  )
