import type { BackupStatus } from '@drover/protocol/backups'
import { type QueryResult, useSectionQuery, usePollingRound } from '../live/page-context.ts'
import { DefinitionList, Section } from './section.tsx'
import { FormattedText } from './text.tsx'

type Query = { readonly cluster: string } | { readonly only: 'coordinator' }

/** Loads the backup status of a cluster or of the coordinator, and again when `cause` changes. */
export const useBackupStatus = (query: Query | null, cause?: unknown): QueryResult<readonly BackupStatus[]> =>
  useSectionQuery(
    'backup-status.list',
    query && { query },
    `${String(cause)} ${String(usePollingRound(10_000))}`,
  )

export const BackupSection = ({
  title,
  read,
}: {
  readonly title: string
  readonly read: QueryResult<readonly BackupStatus[]>
}) =>
  (read.value?.[0] ?? read.refusal) && (
    <Section title={title} read={read}>
      <DefinitionList
        facts={(read.value?.[0]?.summary ?? []).map(({ label, text }) => [
          label,
          <FormattedText>{text}</FormattedText>,
        ])}
      />
    </Section>
  )
