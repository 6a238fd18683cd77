//go:build integration

package conformance

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

// djangoModules are the modules of Django's tests that run.
var djangoModules = strings.Fields(`aggregation aggregation_regress annotations backends basic bulk_create constraints
	custom_columns custom_lookups custom_pk dates datetimes db_functions db_utils defer delete delete_regress
	distinct_on_fields expressions expressions_case expressions_window extra_regress filtered_relation fixtures
	fixtures_regress foreign_object get_or_create indexes inspectdb introspection lookup m2m_through many_to_many
	many_to_one migrations model_fields model_indexes model_inheritance model_regress null_queries one_to_one ordering
	postgres_tests prefetch_related queries queryset_pickle raw_query schema select_for_update select_related test_utils
	timezones transaction_hooks transactions update update_only_fields`)

func TestDjangoSuite(t *testing.T) {
	runDjango(t, Suite{
		Name: "django-suite", Client: "Django",
		Description: fmt.Sprintf("%d modules that use the database", len(djangoModules)),
	}, "django.db.backends.postgresql", djangoModules)
}

// TestGeoDjangoSuite leaves out the tests of rasters, and those that do not use the database.
func TestGeoDjangoSuite(t *testing.T) {
	Require(t)
	Debian(t, "gdal-bin") // GeoDjango loads GDAL and GEOS.
	var modules []string
	for name := range strings.FieldsSeq(`distapp geo3d geoadmin geoapp geogapp gis_migrations.test_operations inspectapp
		layermap relatedapp test_spatialrefsys tests`) {
		modules = append(modules, "gis_tests."+name)
	}
	runDjango(t, Suite{Name: "geodjango-suite", Client: "GeoDjango", Description: "the modules that use the database"},
		"django.contrib.gis.db.backends.postgis", modules)
}

func runDjango(t *testing.T, suite Suite, engine string, modules []string) {
	Require(t)
	source, version := DebianSource(t, "python-django")
	// Django itself is loaded from the source package, because the binary one may have patches that its tests lack.
	Debian(t, "python3-asgiref", "python3-pil", "python3-psycopg2", "python3-sqlparse", "python3-tz", "python3-yaml")
	settings, err := filepath.Abs("testdata/suites")
	check(t, err)
	suite.Language, suite.Version, suite.ReadCommitted = "Python", version, true
	Run(t, suite, func(t *testing.T, s *Server) Outcomes {
		s.Exec(t, "CREATE DATABASE django_default", "CREATE DATABASE django_other")
		report := filepath.Join(t.TempDir(), "report.xml")
		s.Run(t, Command{
			Dir: filepath.Join(source, "tests"),
			Arguments: append([]string{
				Python, "-B", "runtests.py", "--settings=django_settings", "--parallel=1", "--noinput", "--verbosity=2",
			}, modules...),
			Environment: []string{"PYTHONPATH=" + source + ":" + settings, "REPORT=" + report, "ENGINE=" + engine},
		})
		return ReadJUnit(t, report)
	})
}
