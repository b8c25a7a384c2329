import { testReleasedPrograms } from './install/released-programs.ts'

testReleasedPrograms('f9347dec')
