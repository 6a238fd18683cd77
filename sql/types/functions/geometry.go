package functions

import "github.com/cairndb/cairn/sql/types"

func defineGeometry(d Definitions) {
	for signature, procedure := range map[string]string{
		"area(box)": "box_area", "area(circle)": "circle_area", "area(path)": "path_area",
		"bound_box(box,box)": "boxes_bound_box", "box(point,point)": "points_box", "center(box)": "box_center",
		"center(circle)": "circle_center", "circle(point,float8)": "cr_circle", "diagonal(box)": "box_diagonal",
		"diameter(circle)": "circle_diameter", "height(box)": "box_height", "isclosed(path)": "path_isclosed",
		"ishorizontal(line)": "line_horizontal", "ishorizontal(lseg)": "lseg_horizontal",
		"ishorizontal(point,point)": "point_horiz", "isopen(path)": "path_isopen",
		"isparallel(line,line)": "line_parallel", "isparallel(lseg,lseg)": "lseg_parallel",
		"isperp(line,line)": "line_perp", "isperp(lseg,lseg)": "lseg_perp", "isvertical(line)": "line_vertical",
		"isvertical(lseg)": "lseg_vertical", "isvertical(point,point)": "point_vert", "length(lseg)": "lseg_length",
		"length(path)": "path_length", "line(point,point)": "line_construct_pp", "lseg(point,point)": "lseg_construct",
		"npoints(path)": "path_npoints", "npoints(polygon)": "poly_npoints", "pclose(path)": "path_close",
		"point(float8,float8)": "construct_point", "polygon(int4,circle)": "circle_poly", "popen(path)": "path_open",
		"radius(circle)": "circle_radius", "slope(point,point)": "point_slope", "width(box)": "box_width",
	} {
		d.Scalar(signature, types.GeometricFunction(procedure))
	}
}
