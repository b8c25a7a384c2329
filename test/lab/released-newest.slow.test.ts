import { testReleasedPrograms } from './install/released-programs.ts'

testReleasedPrograms('a269406f')
